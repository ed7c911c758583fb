/**
 * Refuses a secret that looks chosen by a person. One recorded packet is enough to test guesses
 * offline, and the key derivation is fast.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import { MAKE_SECRET, secretsIn } from "../options/secret.ts";

/**
 * Accepts a weak old secret, because a running cluster could not otherwise replace it.
 * @throws HearsayError `ERR_KEY`
 */
export function refuseWeakSecret(secret: unknown): void {
  const weakness = typeof secret === "string" && weaknessOf(secretsIn(secret)[0] as string);
  if (!weakness) return;
  const expected = "a random string";
  const problem = `got a weak secret: ${weakness}, and anyone who records one packet can test guesses offline`;
  const remedy = `${MAKE_SECRET}. If a running cluster has the weak secret, deploy "new,old", and then "new"`;
  const message = `secret: expected ${expected}, ${problem}. ${remedy}`;
  throw new HearsayError("ERR_KEY", message, { option: "secret", expected });
}

/**
 * Returns why a secret is weak, or `undefined` if it is not. Of random base64 secrets with the
 * minimum length, about one in 100,000 is refused as weak.
 */
export function weaknessOf(secret: string): string | undefined {
  if (new Set(secret).size <= 4 || unpredictableCharacters(secret) <= 12) {
    return "it repeats characters or follows a sequence";
  }
  if (secret.includes("\n") && /^\s*#/mu.test(secret)) {
    return "it has a comment line, which counts as a part of the secret";
  }
  return isWords(secret) ? "it consists of words" : undefined;
}

/**
 * Counts the characters that neither continue a run such as `aaa` or `123`, nor repeat an earlier
 * part.
 */
function unpredictableCharacters(secret: string): number {
  const seen = new Set<string>();
  let count = 2;
  for (let i = 2; i < secret.length; i++) {
    const step = secret.charCodeAt(i) - secret.charCodeAt(i - 1);
    const stepBefore = secret.charCodeAt(i - 1) - secret.charCodeAt(i - 2);
    const trigram = secret.slice(i - 2, i + 1);
    if (!seen.has(trigram) && (step !== stepBefore || Math.abs(step) > 1)) count++;
    seen.add(trigram);
  }
  return count;
}

/**
 * Whether the secret is a sentence, or words in `kebab-case`, `SNAKE_CASE` or `CamelCase`, possibly
 * with a number at the end.
 */
function isWords(secret: string): boolean {
  // Only a space separates words, not a line break, because `openssl rand -base64 64` prints two
  // lines.
  if (/(?:^| )\p{L}{2,}[,.]? \p{L}/u.test(secret)) return true;
  const words = secret.replace(/\d{0,6}[!?.]{0,3}$/u, "");
  const count = (pattern: RegExp): number => words.match(pattern)?.length ?? 0;
  const letters = count(/[a-z]/giu);
  if (/[^a-z._-]/iu.test(words) || count(/[aeiouy]/giu) < 0.28 * letters) return false;
  const capitals = count(/[A-Z]/gu);
  return capitals === letters || (capitals <= letters / 4 && !/[A-Z]{2}/u.test(words));
}
