/**
 * Removes secrets from messages. Errors quote the values that they reject, and after a mistake on
 * the command line or in a file, such a value can be a secret.
 * @module
 */
import type { Environment } from "./terminal.ts";

const HIDDEN = "[hidden]";

/**
 * The minimum length of a known secret that is redacted. Replacing a shorter string, such as the
 * password `postgres`, would garble messages and thereby reveal the string.
 */
export const MIN_SECRET_CHARS = 16;

const SECRET_NAME = /secret|token|encrypt|auth|passw|key/iu;
const FILE_NAME = /file$|keyring$/iu;

/**
 * Matches the password in a URL, except for the example `user:password@` in hearsay's own messages.
 */
const URL_PASSWORD = /(:\/\/(?!user:password@)[^\s:/]*:)\S{1,512}(?=@)/gu;
const ASSIGNMENT =
  /((?:secret|token|encrypt(?:[_-]?key)?|auth|password)(?:=|:(?=[^\s"']{8})))[^\s"']+/giu;
const QUOTED_OPTION =
  /((?:^|\s)"(?:--?[a-z][\w-]*[= ]|[\w-]*(?:secret|token|encrypt|auth|password) ?[:=] ?))(?:[^"\\]|\\.)+"/giu;
/** Matches a key of 16 or 32 bytes in base64. */
const PADDED_KEY = /(?<![\w+/])(?:[A-Za-z\d+/]{22}==|[A-Za-z\d+/]{43}=)/gu;

/** Returns the values of the flags and environment variables whose names indicate a secret. */
export function givenSecrets(args: readonly string[], env: Environment): string[] {
  const flags = args.flatMap((word, i) => {
    const [, name, value = args[i + 1]] = /^--?([\w-]+)(?:=(.*))?$/su.exec(word) ?? [];
    return name === undefined ? [] : [[name, value] as const];
  });
  const variables = Object.entries(env).filter(([name]) => /^(?:HEARSAY|SERF|PG)/iu.test(name));
  return [...flags, ...variables].flatMap(([name, value]) => {
    if (value === undefined || !SECRET_NAME.test(name)) return [];
    // The value of a file option counts as a secret unless it looks like a path, because users
    // easily pass the secret itself instead of the path of its file.
    return FILE_NAME.test(name) && /[./\\]/u.test(value) ? [] : [value];
  });
}

/**
 * Returns the forms in which these secrets can appear in a message, sorted from longest to
 * shortest.
 */
export function formsOf(secrets: readonly string[]): string[] {
  const parts = secrets.flatMap((secret) => [secret].concat(secret.split(",")));
  const forms = parts
    .map((part) => part.trim())
    .flatMap((part) =>
      part.length < MIN_SECRET_CHARS ? [] : [part, JSON.stringify(part).slice(1, -1)],
    );
  return [...new Set(forms)].toSorted((a, b) => b.length - a.length);
}

/**
 * Hides the known secrets, passwords in URLs, `secret=VALUE`, and strings that look like keys.
 * @param forms the result of `formsOf`
 */
export function redact(message: string, forms: readonly string[]): string {
  return forms
    .reduce((text, form) => text.replaceAll(form, HIDDEN), message)
    .replaceAll(URL_PASSWORD, `$1${HIDDEN}`)
    .replaceAll(ASSIGNMENT, `$1${HIDDEN}`)
    .replaceAll(PADDED_KEY, HIDDEN);
}

/**
 * Applies additional redaction to a message about rejected input. It hides the value in a quoted
 * `--flag=value` or `secret: value`, and long random-looking words. Other messages keep such words,
 * because there they are usually IDs.
 */
export function redactRefusedInput(message: string): string {
  return message
    .replaceAll(QUOTED_OPTION, `$1${HIDDEN}"`)
    .replaceAll(/[\w+/-]{16,}={0,2}/gu, (word) => (looksRandom(word) ? HIDDEN : word));
}

/**
 * Whether a word looks like hex, base64 or base64url. Paths and names alternate between upper case,
 * lower case and digits less often than random data does.
 */
function looksRandom(word: string): boolean {
  if (/[\da-f]{24}/iu.test(word) && /[a-f]/iu.test(word)) return true;
  if (/[+/]/u.test(word) && /[_-]/u.test(word)) return false;
  const runs = word.match(/[A-Z]+|[a-z]+|\d+/gu) ?? [];
  const capitals = word.match(/[A-Z]/gu) ?? [];
  return runs.length >= word.length / 3 && capitals.length >= word.length / 8;
}
