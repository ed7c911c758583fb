/**
 * Reads maps, sets and counters without opening them: an open one stays open on every agent.
 *
 * An agent opens each map that a member or its own snapshots have, as soon as it learns of it.
 * @module
 */
import type { HearsayNode, MapView } from "hearsay";
import { checkStoreName, kindOf } from "hearsay/replication";

export type OpenedNode = Pick<HearsayNode, "maps" | "hasMap">;

export function isMapOpen(node: OpenedNode, name: string): boolean {
  return node.maps().some((map) => map.name === name);
}

/**
 * Whether there is something to read under this name.
 * @throws HearsayError `ERR_OPTION` for a name that none of this kind can have
 */
export async function mapExists(
  node: OpenedNode,
  kind: MapView["kind"],
  name: string,
): Promise<boolean> {
  if (isMapOpen(node, name)) return true;
  checkStoreName(kindOf(kind), name);
  return node.hasMap(name);
}
