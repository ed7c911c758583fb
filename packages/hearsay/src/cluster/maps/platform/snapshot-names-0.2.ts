/**
 * Snapshots of 0.2, whose file names have unescaped capitals on every system.
 * @module
 */
import disk from "node:fs/promises";
import { join } from "node:path";
import { fileOf, mapOfFile, previousOf } from "./snapshot-names.ts";

/** Renames such a file for a file system that folds case. It may also come from one that does not. */
export async function escapeCapitals(directory: string, file: string): Promise<void> {
  const map = mapOfFile(file);
  if (map === undefined) return;
  const present = fileOf(map, true);
  const renamed = file.endsWith(".map") ? present : previousOf(present);
  if (renamed !== file) await disk.rename(join(directory, file), join(directory, renamed));
}
