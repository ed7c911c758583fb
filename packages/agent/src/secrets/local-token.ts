/**
 * The token of an agent with the generated secret, which needs no set-up. The agent generates the token
 * at each start, and commands of the same user read it from the private folder of local discovery:
 *
 *     TMPDIR/hearsay-UID/token-HOST-PORT
 *
 * @module
 */
import { lstatSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CommandError } from "@hearsay/terminal";
import { splitHostPort } from "hearsay/internal";

export interface SavedToken {
  readonly path: string;
  remove(): void;
}

/**
 * @param http the address of the agent's HTTP API
 * @throws CommandError
 */
export function saveLocalToken(http: string, token: string): SavedToken {
  try {
    const path = pathOf(http);
    writeFileSync(path, `${token}\n`, { mode: 0o600 });
    return { path, remove: () => rmSync(path, { force: true }) };
  } catch (error) {
    const remedy = "set TMPDIR to a folder that this user can write to, or add --http-token-file";
    throw new CommandError(`cannot save the API's token: ${(error as Error).message}; ${remedy}`);
  }
}

/** Returns `undefined` unless an agent of this user has saved a token for the address. */
export function readLocalToken(http: string): string | undefined {
  try {
    return readFileSync(pathOf(http), "utf8").trim();
  } catch {
    return undefined;
  }
}

/** @throws Error unless the folder is private, because another user could plant a link in it */
function pathOf(http: string): string {
  const uid = process.getuid?.();
  const folder = join(tmpdir(), `hearsay-${uid ?? "user"}`);
  const stats = lstatSync(folder);
  const isPrivate = uid === undefined || (stats.uid === uid && stats.mode % 0o100 === 0);
  if (!stats.isDirectory() || !isPrivate) throw new Error(`other users can access ${folder}`);
  const { host = "", port } = splitHostPort(http.replace(/^http:\/\//u, "")) ?? {};
  const ip = host === "localhost" ? "127.0.0.1" : host;
  return join(folder, `token-${encodeURIComponent(ip)}-${port}`);
}
