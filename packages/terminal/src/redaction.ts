/**
 * Removes secrets from messages. Errors quote the values that they refuse, and after a slip on the
 * command line or in a file, such a value is a secret.
 * @module
 */
import type { Environment } from "./terminal.ts";

const HIDDEN = "[hidden]";

/** Replacing a shorter string, such as the password `postgres`, would garble messages and so reveal it. */
export const MIN_SECRET_CHARS = 16;

const SECRET_NAME = /secret|token|encrypt|auth|passw|key/iu;
const FILE_NAME = /file$|keyring$/iu;

/** The example `user:password@` in our own messages stays. */
const URL_PASSWORD = /(:\/\/(?!user:password@)[^\s:/]*:)\S{1,512}(?=@)/gu;
const ASSIGNMENT =
  /((?:secret|token|encrypt(?:[_-]?key)?|auth|password)(?:=|:(?=[^\s"']{8})))[^\s"']+/giu;
const QUOTED_OPTION =
  /((?:^|\s)"(?:--?[a-z][\w-]*[= ]|[\w-]*(?:secret|token|encrypt|auth|password) ?[:=] ?))(?:[^"\\]|\\.)+"/giu;
/** 16 or 32 bytes in base64. */
const PADDED_KEY = /(?<![\w+/])(?:[A-Za-z\d+/]{22}==|[A-Za-z\d+/]{43}=)/gu;

/** The values of those flags and variables whose names say that they are secret. */
export function givenSecrets(args: readonly string[], env: Environment): string[] {
  const flags = args.flatMap((word, i) => {
    const [, name, value = args[i + 1]] = /^--?([\w-]+)(?:=(.*))?$/su.exec(word) ?? [];
    return name === undefined ? [] : [[name, value] as const];
  });
  const variables = Object.entries(env).filter(([name]) => /^(?:HEARSAY|SERF|PG)/iu.test(name));
  return [...flags, ...variables].flatMap(([name, value]) => {
    if (value === undefined || !SECRET_NAME.test(name)) return [];
    // A secret is easily given where the path of its file belongs.
    return FILE_NAME.test(name) && /[./\\]/u.test(value) ? [] : [value];
  });
}

/** The forms in which these secrets can appear in a message, the longest first. */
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
 * Hides the known secrets, passwords in URLs, `secret=VALUE`, and strings with the form of a key.
 * @param forms what `formsOf` returns
 */
export function redact(message: string, forms: readonly string[]): string {
  return forms
    .reduce((text, form) => text.replaceAll(form, HIDDEN), message)
    .replaceAll(URL_PASSWORD, `$1${HIDDEN}`)
    .replaceAll(ASSIGNMENT, `$1${HIDDEN}`)
    .replaceAll(PADDED_KEY, HIDDEN);
}

/**
 * Hides more in a message about refused input: the value in a quoted `--flag=value` or `secret: value`,
 * and long random-looking words, which in other messages are usually IDs.
 */
export function redactRefusedInput(message: string): string {
  return message
    .replaceAll(QUOTED_OPTION, `$1${HIDDEN}"`)
    .replaceAll(/[\w+/-]{16,}={0,2}/gu, (word) => (looksRandom(word) ? HIDDEN : word));
}

/** Hex, or base64 in either alphabet. Paths and names switch between cases and digits less often. */
function looksRandom(word: string): boolean {
  if (/[\da-f]{24}/iu.test(word) && /[a-f]/iu.test(word)) return true;
  if (/[+/]/u.test(word) && /[_-]/u.test(word)) return false;
  const runs = word.match(/[A-Z]+|[a-z]+|\d+/gu) ?? [];
  const capitals = word.match(/[A-Z]/gu) ?? [];
  return runs.length >= word.length / 3 && capitals.length >= word.length / 8;
}
