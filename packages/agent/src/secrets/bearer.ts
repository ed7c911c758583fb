/**
 * The form in which the commands and the dashboard send a credential.
 * @module
 */

/**
 * Converts a credential to a bearer token. A Serf RPC key may be any string, but an HTTP header
 * allows only visible ASCII, so all other bytes are percent-encoded as in a URL.
 */
export function bearerOf(key: string): string {
  return key.toWellFormed().replaceAll(/[^\x21-\x7E]+/gu, (others) => encodeURIComponent(others));
}
