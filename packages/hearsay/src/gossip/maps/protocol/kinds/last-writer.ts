/**
 * The last-writer-wins map: of two writes to a key, the write with the later stamp wins.
 * @module
 */
import { PackedMap } from "../../../crdt/index.ts";
import type { Delta, LWWMap } from "../../../crdt/index.ts";
import { optionError } from "../../../../core/kernel/index.ts";
import { keyDestruction } from "../destruction.ts";
import type { MapWrite } from "../map-events.ts";
import { expiresAt, mapValue } from "./map-kind.ts";
import { KIND_NAMES } from "./names.ts";
import type { KindOptions, MapKind } from "./map-kind.ts";

export type LastWriterMap = LWWMap<Uint8Array>;

/** Maps in which the latest write wins. */
export const LAST_WRITER: MapKind<Uint8Array, LastWriterMap> = {
  ...KIND_NAMES["last-writer-wins"],
  value: mapValue,
  make: (options: KindOptions): LastWriterMap => new PackedMap({ ...options, value: mapValue }),
  write: (map: LastWriterMap, asked: MapWrite, writeMs: number): Delta<Uint8Array> => {
    if (asked.type !== "set" && asked.type !== "delete")
      throw optionError("mutation", "set or delete", asked.type);
    const { key, ageMs } = asked;
    const value = asked.type === "set" ? asked.value : undefined;
    const expires = asked.type === "set" ? expiresAt(asked, writeMs) : undefined;
    if (ageMs !== undefined) return map.rewrite(key, value, writeMs - ageMs, writeMs, expires);
    return value === undefined ? map.delete(key, writeMs) : map.set(key, value, writeMs, expires);
  },
  destruction: keyDestruction(keysOf, ({ value }) => value !== undefined),
  sizeOf: (value) => value?.length ?? 0,
  changes: (map: LastWriterMap, keys: readonly string[]) => {
    return keys.map((key) => ({ key, values: valuesOf(map, key) }));
  },
  keys: (map: LastWriterMap) => keysOf(map),
  countOf: (map: LastWriterMap) => map.size,
  values: valuesOf,
  contested: () => [],
};

function valuesOf(map: LastWriterMap, key: string): readonly Uint8Array[] {
  const value = map.get(key);
  return value === undefined ? [] : [value];
}

function* keysOf(map: LastWriterMap): Iterable<string> {
  for (const [key] of map.entries()) yield key;
}
