/**
 * The secret of an API on a network with untrusted users.
 * @module
 */
import { exposure, readSmallFile } from "../files/small-file.ts";
import { UsageError } from "@hearsay/terminal";

/** The rule for tokens. Errors show it, and never the token. */
export const TOKEN_RULE = "16 to 256 letters, digits and signs, without spaces";

export interface TokenSettings {
  readonly httpToken?: string | undefined;
  readonly httpTokenFile?: string | undefined;
}

export interface TokenSource {
  readonly token: string | undefined;
  /** A warning for the operator; never contains a token. */
  readonly warnings: readonly string[];
}

export function isToken(text: string): boolean {
  return /^[\x21-\x7E]{16,256}$/u.test(text);
}

/** A key of Serf's RPC may be any text, and a header takes only visible ASCII: other bytes are written as in a URL. */
export function bearerOf(key: string): string {
  return key.replaceAll(/[^\x21-\x7E]+/gu, (others) => {
    return Buffer.from(others).toString("hex").toUpperCase().replaceAll(/../gu, "%$&");
  });
}

/** The token that an agent is given. @throws UsageError */
export function readOwnToken(settings: TokenSettings): TokenSource {
  const source = givenToken(settings);
  if (source.token === undefined || isToken(source.token)) return source;
  throw new UsageError(`--http-token-file: expected ${TOKEN_RULE}, in ${settings.httpTokenFile}`);
}

/** What a client sends: a token, or the key of Serf's RPC, which has no rule. @throws UsageError */
export function readToken(settings: TokenSettings): TokenSource {
  const { token, warnings } = givenToken(settings);
  if (token === undefined || !/^$|\n/u.test(token)) {
    return { token: token && bearerOf(token), warnings };
  }
  const rule = "one line with a token";
  throw new UsageError(`--http-token-file: expected ${rule}, in ${settings.httpTokenFile}`);
}

function givenToken({ httpToken, httpTokenFile }: TokenSettings): TokenSource {
  if (httpTokenFile === undefined) return { token: httpToken, warnings: [] };
  if (httpToken !== undefined) {
    throw new UsageError("--http-token-file: expected no --http-token beside it, got both");
  }
  const content = readSmallFile("--http-token-file", httpTokenFile);
  if (content === undefined)
    throw new UsageError(`--http-token-file: there is no ${httpTokenFile}`);
  return { token: content.text.trim(), warnings: exposure(httpTokenFile, "the token", content) };
}
