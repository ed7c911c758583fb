/**
 * Migrates the snapshot files of version 0.2, whose names contain unescaped capital letters on
 * every system.
 * @module
 */
import disk from "node:fs/promises";
import { join } from "node:path";
import { fileOf, mapOfFile, previousOf } from "./snapshot-names.ts";

/**
 * Renames a snapshot file so that its capital letters are escaped, as a case-insensitive file
 * system requires. The file may also have been copied from a case-sensitive file system.
 */
export async function escapeCapitals(directory: string, file: string): Promise<void> {
  const map = mapOfFile(file);
  if (map === undefined) return;
  const present = fileOf(map, true);
  const renamed = file.endsWith(".map") ? present : previousOf(present);
  if (renamed !== file) await disk.rename(join(directory, file), join(directory, renamed));
}
