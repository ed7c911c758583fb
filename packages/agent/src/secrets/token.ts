/**
 * The token that protects the HTTP API on a network with untrusted users.
 * @module
 */
import { parsePasted } from "../files/pasted-text.ts";
import { exposure, readSmallFile } from "../files/small-file.ts";
import { UsageError } from "@hearsay/terminal";
import { bearerOf } from "./bearer.ts";

/** The description of a valid token. Error messages show this description, and never the token. */
export const TOKEN_RULE = "16 to 256 printable ASCII characters, without spaces";

export interface TokenSettings {
  readonly httpToken?: string | undefined;
  readonly httpTokenFile?: string | undefined;
}

export interface TokenSource {
  readonly token: string | undefined;
  /** Warnings for the operator. They never contain the token. */
  readonly warnings: readonly string[];
}

export function isToken(text: string): boolean {
  return /^[\x21-\x7E]{16,256}$/u.test(text);
}

/**
 * Reads one of the tokens that an agent is configured with.
 * @param flag the option that takes the token itself; the option that takes a file has the same
 * name with `-file` appended
 * @throws UsageError
 */
export function readOwnToken(
  flag: string,
  text: string | undefined,
  file: string | undefined,
): TokenSource {
  return givenToken(flag, text, file, TOKEN_RULE, isToken);
}

/**
 * Reads the credential that a client sends. It is either a token or a Serf RPC key, which has no
 * fixed format.
 * @throws UsageError
 */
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
