/**
 * The secret of an API on a network with untrusted users.
 * @module
 */
import { parsePasted } from "../files/pasted-text.ts";
import { exposure, readSmallFile } from "../files/small-file.ts";
import { UsageError } from "@hearsay/terminal";

/** The rule for tokens. Errors show it, and never the token. */
export const TOKEN_RULE = "16 to 256 printable ASCII characters, without spaces";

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

/**
 * One of the tokens that an agent is given.
 * @param flag the option with the token itself; the option with its file ends in `-file`
 * @throws UsageError
 */
export function readOwnToken(
  flag: string,
  text: string | undefined,
  file: string | undefined,
): TokenSource {
  return givenToken(flag, text, file, TOKEN_RULE, isToken);
}

/** What a client sends: a token, or the key of Serf's RPC, which has no rule. @throws UsageError */
export function readToken({ httpToken, httpTokenFile }: TokenSettings): TokenSource {
  const rule = "one line with a token";
  const { token, warnings } = givenToken(
    "--http-token",
    httpToken,
    httpTokenFile,
    rule,
    (text) => !text.includes("\n"),
  );
  return { token: token && bearerOf(token), warnings };
}

function givenToken(
  flag: string,
  text: string | undefined,
  file: string | undefined,
  rule: string,
  isValid: (token: string) => boolean,
): TokenSource {
  if (file === undefined) return { token: text, warnings: [] };
  const option = `${flag}-file`;
  if (text !== undefined)
    throw new UsageError(`${option}: expected either this option or ${flag}, got both`);
  const content = readSmallFile(option, file);
  if (content === undefined) throw new UsageError(`${option}: ${file} does not exist`);
  const token = parsePasted(file, content.text, (all) => {
    if (isValid(all.trim())) return all.trim();
    throw new UsageError(`${option}: expected ${rule}, in ${file}`);
  });
  return { token, warnings: exposure(file, "the token", content) };
}
