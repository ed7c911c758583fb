/**
 * Keys: the names of all kinds in one table.
 * @module
 */
import type { DirectoryKind } from "../kernel/index.ts";

export const DIRECTORY_KINDS: readonly DirectoryKind[] = ["topic", "store"];

export function directoryKey(kind: DirectoryKind, name: string): string {
  return kind.charAt(0) + name;
}

/** The names of one kind among keys. */
export function* namesAmong(keys: Iterable<string>, kind: DirectoryKind): Generator<string> {
  const first = kind.charCodeAt(0);
  for (const key of keys) if (key.charCodeAt(0) === first) yield key.slice(1);
}
