/**
 * Replaces a file atomically: the file has either the old or the new content, even after a crash.
 *
 * A file that is its own mount point, or that is in a read-only directory, must be overwritten in
 * place instead, as Serf does with all its files.
 * @module
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";

/** The mode of files with secrets. */
export const OWNER_ONLY = 0o600;

/**
 * The error codes that mean a file cannot be replaced by a rename. A full disk is not among them,
 * because writing in place could then destroy the old content too.
 */
const FIXED_PLACE: ReadonlySet<unknown> = new Set(["EBUSY", "EXDEV", "EROFS", "EACCES", "EPERM"]);

/**
 * Replaces a file's content. A new file is readable only by its owner; a file that is overwritten
 * in place keeps its mode.
 * @throws the errors of the file system
 */
export function replaceFile(path: string, text: string): void {
  const file = resolveLinks(path);
  try {
    swap(file, text);
  } catch (error) {
    if (!FIXED_PLACE.has((error as NodeJS.ErrnoException).code) || !existsSync(file)) throw error;
    overwrite(file, Buffer.from(text));
  }
}

/**
 * Removes the temporary copies of a file that a crash has left behind, because they may contain
 * keys.
 * @throws the errors of the file system
 */
export function removeDrafts(path: string): void {
  const file = resolveLinks(path);
  const folder = dirname(file);
  const start = `${basename(file)}.`;
  for (const name of existsSync(folder) ? readdirSync(folder) : []) {
    const isDraft = name.startsWith(start) && /^\d+\.tmp$/u.test(name.slice(start.length));
    if (isDraft) rmSync(join(folder, name), { force: true });
  }
}

/**
 * Resolves symbolic links so that the rename does not replace a link, which may point to a
 * container's only persistent disk.
 */
function resolveLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}

function swap(file: string, text: string): void {
  const draft = `${file}.${process.pid}.tmp`;
  // A temporary file left behind by a crash would keep its old mode, so it is removed first.
  rmSync(draft, { force: true });
  try {
    const descriptor = openSync(draft, "wx", OWNER_ONLY);
    try {
      writeFileSync(descriptor, text);
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    renameSync(draft, file);
  } catch (error) {
    rmSync(draft, { force: true });
    throw error;
  }
}

/**
 * Overwrites a file in place. The file is never truncated first, so that the old content keeps its
 * disk space and can be restored if the disk is full.
 */
function overwrite(file: string, bytes: Uint8Array): void {
  const descriptor = openSync(file, "r+");
  try {
    const old = readFileSync(descriptor);
    try {
      fill(descriptor, bytes);
    } catch (error) {
      fill(descriptor, old);
      throw error;
    }
  } finally {
    closeSync(descriptor);
  }
}

function fill(descriptor: number, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;)
    at += writeSync(descriptor, bytes, at, bytes.length - at, at);
  ftruncateSync(descriptor, bytes.length);
  fsyncSync(descriptor);
}
