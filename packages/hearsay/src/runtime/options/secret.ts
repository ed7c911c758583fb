/**
 * The option `secret`: one long string, or `new,old` during a rotation. No error ever contains the
 * secret.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";

/**
 * The minimum length of a secret, in characters. It must be long because an attacker who records
 * one packet can try guesses offline. 24 random base64 characters hold 144 bits.
 */
const MIN_SECRET_LENGTH = 24;
/**
 * The number of comma-separated secrets in the option `secret`. More are refused with `ERR_KEY`. A
 * rotation needs two, and each further secret slows down decryption.
 */
const MAX_SECRETS = 4;

export const MAKE_SECRET = "Generate a secret with `openssl rand -base64 32`";

/**
 * Returns the secrets in a string, newest first. A passphrase that contains a comma counts as one
 * secret.
 * @param option the name of the option in error messages
 * @throws HearsayError `ERR_KEY`
 */
export function secretsIn(text: unknown, option = "secret"): string[] {
  if (typeof text !== "string") throw secretError(option, `a value of the type ${typeof text}`);
  const whole = text.trim();
  const parts = whole.split(",").map((part) => part.trim());
  const short = parts.find((part) => part.length < MIN_SECRET_LENGTH);
  if (short === undefined && parts.length <= MAX_SECRETS) {
    // Refuse a `#` comment line that contains a comma. Part of the comment would become a separate
    // secret, which would admit anyone who has read the comment.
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
