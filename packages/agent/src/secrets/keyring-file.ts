/**
 * Files that contain keys: the keyring, which the agent keeps up to date, and plain key lists,
 * which the agent only reads.
 *
 *     ["bmV3…", "b2xk…"]      a keyring, as Serf writes it, with the primary key first
 *     bmV3…                   a list, with one key per line and the primary key first;
 *     b2xk…                   "#" starts a comment
 *
 * Error messages never quote the contents of the file.
 * @module
 */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { MAX_KEYS } from "hearsay/internal";
import * as z from "zod";
import { parseJsonText } from "../files/json-text.ts";
import { parsePasted } from "../files/pasted-text.ts";
import { OWNER_ONLY, replaceFile } from "../files/replace-file.ts";
import { readSmallFile } from "../files/small-file.ts";
import { UsageError } from "@hearsay/terminal";
import { isKey, KEY_RULE } from "./key-text.ts";

const keyringSchema = z.array(z.string().refine(isKey)).min(1).max(MAX_KEYS);

export interface KeyFile {
  readonly keys: readonly string[];
  /**
   * Whether users other than the owner can read the file. It is always false on Windows, where file
   * modes do not show this.
   */
  readonly isExposed: boolean;
}

/**
 * @returns `undefined` if there is no such file
 * @throws UsageError
 */
export function readKeyring(file: string): KeyFile | undefined {
  const content = readSmallFile("--keyring", file);
  if (content === undefined) return undefined;
  return parsePasted(file, content.text, (text) => {
    const result = keyringSchema.safeParse(parseJsonText(file, text));
    if (result.success) return { keys: result.data, isExposed: content.isExposed };
    const rule = `a JSON array of 1 to ${MAX_KEYS} keys, each ${KEY_RULE}`;
    throw new UsageError(`--keyring: expected ${rule}, in ${file}`);
  });
}

/** @throws UsageError */
export function readKeyList(file: string): KeyFile {
  const content = readSmallFile("--encrypt-file", file);
  if (content === undefined) throw new UsageError(`--encrypt-file: ${file} does not exist`);
  const keys = parsePasted(file, content.text, (text) => keysIn(file, text));
  if (keys.length > 0) return { keys, isExposed: content.isExposed };
  throw new UsageError(`--encrypt-file: expected one key per line, got none in ${file}`);
}

function keysIn(file: string, text: string): string[] {
  return text.split("\n").flatMap((line, i) => {
    const key = line.replace(/#.*/u, "").trim();
    if (key === "" || isKey(key)) return key === "" ? [] : [key];
    throw new UsageError(`--encrypt-file: expected ${KEY_RULE}, in line ${i + 1} of ${file}`);
  });
}

/**
 * Whether the keyring is marked as untried: its keys came from options and have not decrypted a
 * packet yet. The mark is an empty file next to the keyring. Untried keys may be wrong, so the keys
 * in the options replace them at the next start.
 */
export function isUntried(file: string): boolean {
  return existsSync(untriedMark(file));
}

/** @throws any file system error */
export function setUntried(file: string, on: boolean): void {
  if (on) writeFileSync(untriedMark(file), "", { mode: OWNER_ONLY });
  else rmSync(untriedMark(file), { force: true });
}

function untriedMark(file: string): string {
  return `${file}.untried`;
}

/**
 * Writes the keyring, atomically where possible. Only the owner can read the file.
 * @throws any file system error
 */
export function writeKeyring(file: string, keys: readonly string[]): void {
  replaceFile(file, `${JSON.stringify(keys, undefined, 2)}\n`);
}
