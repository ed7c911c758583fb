/**
 * The map that keeps concurrent writes: a write replaces only the values that its writer had seen.
 * @module
 */
import { ORMap, siblingField } from "../../../crdt/index.ts";
import type { Delta, Sibling } from "../../../crdt/index.ts";
import { optionError } from "../../../../core/kernel/index.ts";
import { keyDestruction } from "../destruction.ts";
import type { MapWrite } from "../map-events.ts";
import { expiresAt, mapValue } from "./map-kind.ts";
import { KIND_NAMES } from "./names.ts";
import type { KindOptions, MapKind } from "./map-kind.ts";

export type ObservedRemoveMap = ORMap<Uint8Array>;

/**
 * The approximate size of a value's reference to one earlier write, which consists of a short name,
 * two numbers and their headers.
 */
const SEEN_BYTES = 28;

/** Maps that keep all values of concurrent writes. */
export const OBSERVED_REMOVE: MapKind<Sibling<Uint8Array>, ObservedRemoveMap> = {
  ...KIND_NAMES["observed-remove"],
  value: siblingField(mapValue),
  make: (options: KindOptions): ObservedRemoveMap => new ORMap({ ...options, value: mapValue }),
  write: (
    map: ObservedRemoveMap,
    asked: MapWrite,
    writeMs: number,
    forgottenMs?: number,
  ): Delta<Sibling<Uint8Array>> => {
    if (asked.type === "set")
      return map.set(asked.key, asked.value, writeMs, expiresAt(asked, writeMs), forgottenMs);
    if (asked.type === "delete") return map.delete(asked.key, writeMs, forgottenMs);
    throw optionError("mutation", "set or delete", asked.type);
  },
  destruction: keyDestruction(
    (map: ObservedRemoveMap) => map.keys(),
    ({ value }) => (value as Sibling<Uint8Array>).value !== undefined,
  ),
  sizeOf: (sibling) => {
    return SEEN_BYTES * (sibling?.after.length ?? 0) + (sibling?.value?.length ?? 0);
  },
  changes: (map: ObservedRemoveMap, keys: readonly string[]) => {
    return keys.map((key) => ({ key, values: valuesOf(map, key) }));
  },
  keys: (map: ObservedRemoveMap) => map.keys(),
  countOf: (map: ObservedRemoveMap) => map.size,
  values: valuesOf,
  contested: (map: ObservedRemoveMap) => map.contested(),
};

/** A set is an observed-remove map whose keys are the elements. */
export const SHARED_SET: MapKind<Sibling<Uint8Array>, ObservedRemoveMap> = {
  ...OBSERVED_REMOVE,
  ...KIND_NAMES.set,
  // A set has no conflicts, because all nodes that add an element write the same value.
  contested: () => [],
};

/** Removes duplicates, because two nodes that set the same value do not cause a conflict. */
function valuesOf(map: ObservedRemoveMap, key: string): readonly Uint8Array[] {
  const values = map.values(key);
  return values.length < 2 ? values : distinct(values);
}

function distinct(values: readonly Uint8Array[]): Uint8Array[] {
  const kept: Uint8Array[] = [];
  for (const value of values) {
    if (!kept.some((other) => isSame(value, other))) kept.push(value);
  }
  return kept;
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
