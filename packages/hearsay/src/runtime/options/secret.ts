/**
 * The option `secret`: one long text, or `new,old` while it changes. No error contains it.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";

/**
 * The shortest secret, in characters. An attacker who records one packet can guess it offline. 144
 * bits in random base64.
 */
const MIN_SECRET_LENGTH = 24;
/**
 * Secrets in the option `secret`, separated by commas. A rotation needs two, and each further one
 * slows decryption.
 */
const MAX_SECRETS = 4;

/** @internal */
export const MAKE_SECRET = "Generate a secret with `openssl rand -base64 32`";

/**
 * The secrets in a text, the newest first. A sentence that has a comma is one secret.
 * @param option names the text in errors
 * @throws HearsayError `ERR_KEY`
 * @internal
 */
export function secretsIn(text: unknown, option = "secret"): string[] {
  if (typeof text !== "string") throw secretError(option, `a value of the type ${typeof text}`);
  const whole = text.trim();
  const parts = whole.split(",").map((part) => part.trim());
  const short = parts.find((part) => part.length < MIN_SECRET_LENGTH);
  if (short === undefined && parts.length <= MAX_SECRETS) {
    // A part of the comment would be a secret of its own, which admits anyone who has read the comment.
    if (whole.includes("\n") && /^\s*#.*,/mu.test(whole)) {
      throw secretError(option, "a comment line with a comma, which must be removed");
    }
    return parts;
  }
  const isSentence = parts.some((part) => /\s/u.test(part));
  if (isSentence && whole.length >= MIN_SECRET_LENGTH) return [whole];
  if (short === undefined) throw secretError(option, `more than ${MAX_SECRETS} secrets`);
  const where =
    parts.length > 1 ? " next to a comma, which separates the new secret from the old secret" : "";
  throw secretError(option, `${short.length} characters${where}`);
}

function secretError(option: string, received: string): HearsayError {
  const expected = `a string of at least ${MIN_SECRET_LENGTH} characters`;
  const message = `${option}: expected ${expected}, got ${received}. ${MAKE_SECRET}`;
  return new HearsayError("ERR_KEY", message, { option, expected, received });
}
