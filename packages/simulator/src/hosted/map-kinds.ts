/**
 * The kind of the shared value in a scenario: `maps=on`, `maps=observed-remove`, `maps=set`,
 * `maps=counter`.
 * @module
 */
import type { KindLabel } from "../../../hearsay/src/gossip/maps/protocol/index.ts";

/** The kind of map for each value of `maps=` in a scenario. */
export const MAP_KINDS: ReadonlyMap<string, KindLabel> = new Map<string, KindLabel>([
  ["on", "last-writer-wins"],
  ["observed-remove", "observed-remove"],
  ["set", "set"],
  ["counter", "counter"],
]);

/** Returns the `maps=` argument of a scenario that selects this kind. */
export function mapsWord(kind: KindLabel): string {
  return `maps=${kind === "last-writer-wins" ? "on" : kind}`;
}
