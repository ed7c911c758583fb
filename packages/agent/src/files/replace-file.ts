/**
 * Replaces a file atomically: it has either the old or the new content, even after a crash.
 *
 * A file that is mounted by itself, or lies in a folder that cannot be changed, has to be written in place, as Serf does with all.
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

/** The errors of a file that cannot be replaced by a rename. A full disk is not among these: it would cost the old text, too. */
const FIXED_PLACE: ReadonlySet<unknown> = new Set(["EBUSY", "EXDEV", "EROFS", "EACCES", "EPERM"]);

/** Only its owner may read a new file; one that is written in place keeps its mode. @throws the errors of the file system */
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
 * Removes the drafts of a file that a crash has left. They may have keys in them.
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

/** Follows symbolic links and keeps them: one may lead to the only persistent disk of a container. */
function resolveLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}

function swap(file: string, text: string): void {
  const draft = `${file}.${process.pid}.tmp`;
  // One that a crash has left behind would keep its mode.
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

/** The file is never emptied first, so the old text still has its room if the disk is full. */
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
