/**
 * Reads an operator's configuration, key and token files, rejects empty files, and checks whether
 * other users can read them.
 *
 * Error messages never contain the file's content.
 * @module
 */
import { closeSync, fstatSync, openSync } from "node:fs";
import { UsageError } from "@hearsay/terminal";
import { fileText } from "@hearsay/terminal/file-text";
import { readUpTo } from "./bounded-read.ts";
import { refuseOpeningFence } from "./pasted-text.ts";

const GROUP = 0o070;
const OTHERS = 0o007;

/**
 * The maximum size of a configuration, key or token file, in bytes. A command that is given a
 * larger file exits with status 2. The limit catches a wrong path, such as the path of a log.
 */
const MAX_FILE_BYTES = 64 * 1024;

export interface SmallFile {
  readonly text: string;
  /**
   * Whether users other than the file's owner and this process's user can read the file. It is
   * always false on Windows, where file modes do not show this.
   */
  readonly isExposed: boolean;
}

/**
 * @param option the option that names the file, for error messages
 * @returns `undefined` if there is no such file
 * @throws UsageError
 */
export function readSmallFile(option: string, file: string): SmallFile | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, "r");
    const { mode, uid } = fstatSync(descriptor);
    const bytes = readUpTo(option, file, MAX_FILE_BYTES, descriptor);
    // A crash can leave a file of zeros, which is empty and not in a wrong encoding.
    const text = bytes.every((byte) => byte === 0) ? "" : fileText(file, bytes);
    refuseEmpty(option, file, text);
    refuseOpeningFence(file, text);
    return { text, isExposed: isOpenToOthers(mode, uid) };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return undefined;
    if (code === undefined) throw error;
    const remedy = code === "EACCES" ? `. The agent runs as user ${userId()}: chown the file` : "";
    throw new UsageError(`${option}: cannot read ${file}: ${message}${remedy}`);
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/**
 * Group permissions are ignored if another user owns the file, because this process was then
 * granted access on purpose, through its group or through systemd's credentials.
 */
function isOpenToOthers(mode: number, owner: number): boolean {
  if (process.platform === "win32") return false;
  return (mode & (owner === userId() ? GROUP | OTHERS : OTHERS)) !== 0;
}

function userId(): number | undefined {
  return process.geteuid?.();
}

/**
 * Rejects a file that is empty or has only comments, as a failed deployment can leave behind. A
 * secret may begin with `#`, so a comment marker counts only if white space follows it.
 */
function refuseEmpty(option: string, file: string, text: string): void {
  const isBlank = (rest: string): boolean => /^[\s\p{Cc}\p{Cf}]*$/u.test(rest);
  if (!isBlank(text.replaceAll(/^[ \t]*(?:#+|\/\/)(?:[ \t].*)?$/gmu, ""))) return;
  const got = isBlank(text) ? "an empty file" : "a file with only comments";
  throw new UsageError(`${option}: ${file} is ${got}; fill it in, or remove the option`);
}

/** The warning about a file with secrets that other users can read. */
export function exposure(
  file: string,
  what: string,
  { isExposed }: Pick<SmallFile, "isExposed">,
): string[] {
  return isExposed
    ? [
        `other users can read ${file}, which contains ${what}: chmod 600, and chown it to the agent's user`,
      ]
    : [];
}
