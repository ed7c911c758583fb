/**
 * Warns about a secret that looks chosen by a person. One recorded packet is enough to test guesses
 * offline, and the key derivation is fast.
 * @module
 */
import { GuardedLogger } from "../host/logger.ts";
import { MAKE_SECRET, secretsIn } from "../options/secret.ts";
import type { WireOptions } from "../options/encryption-options.ts";
import type { Logger } from "../host/clock.ts";

const CODE = "HEARSAY_SECRET_WEAK";

/**
 * The warning goes to the node's logger, or is emitted as a process warning if there is no logger.
 */
export function warnOfWeakSecret({
  secret,
  logger,
}: Pick<WireOptions, "secret"> & { readonly logger?: Logger }): void {
  if (typeof secret !== "string") return;
  const weaknesses = secretsIn(secret).map(weaknessOf);
  const at = weaknesses.findIndex((weakness) => weakness !== undefined);
  if (at < 0) return;
  const problem = `${at === 0 ? "the" : "the old"} secret is weak because ${weaknesses[at]}: anyone who records one packet can try to guess it offline`;
  const remedy =
    at === 0
      ? `${MAKE_SECRET}, and change to it in two deployments: "new,old", then "new"`
      : "Remove the old secret once all instances have the new one";
  const message = `${problem}. ${remedy}`;
  const emit = (): void => process.emitWarning(message, { type: "HearsayWarning", code: CODE });
  if (typeof logger?.warn !== "function") return emit();
  const guarded = new GuardedLogger(logger);
  guarded.onFailure = emit;
  guarded.warn({ code: CODE }, message);
}

/**
 * Returns why a secret is weak, or `undefined` if it is not. Of random base64 secrets with the
 * minimum length, about one in 100,000 is reported as weak.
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
