/**
 * All kinds of shared values.
 * @module
 */
import { optionError } from "../../../../core/kernel/index.ts";
import { LAST_WRITER } from "./last-writer.ts";
import type { KindLabel, MapKind } from "./map-kind.ts";
import { OBSERVED_REMOVE, SHARED_SET } from "./observed-remove.ts";
import { SHARED_COUNTER } from "./shared-counter.ts";

export const KINDS: readonly MapKind[] = [LAST_WRITER, OBSERVED_REMOVE, SHARED_SET, SHARED_COUNTER];

/** @throws HearsayError `ERR_OPTION` */
export function kindNamed(name: string): MapKind {
  const kind = KINDS.find((one) => one.name === name);
  if (kind !== undefined) return kind;
  throw optionError("kind", KINDS.map((one) => one.name).join(" or "), name);
}

/** The kind of map with this label. */
export function kindOf(label: KindLabel): MapKind {
  return KINDS.find((one) => one.label === label) as MapKind;
}
