/**
 * Files that change as a whole: a reader, or a crash at any moment, finds the old text or the new one.
 * @module
 */
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";

const OWNER_ALONE = 0o600;

/** Only its owner may read the file afterwards. @throws what the file system says */
export function replaceFile(file: string, text: string): void {
  const draft = `${file}.${process.pid}.tmp`;
  // One that a crash has left behind would keep its mode.
  rmSync(draft, { force: true });
  try {
    const descriptor = openSync(draft, "wx", OWNER_ALONE);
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
