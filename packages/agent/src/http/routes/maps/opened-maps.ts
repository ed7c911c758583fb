/**
 * Reads maps, sets and counters without opening them: even an empty one stays open on every agent for a day.
 *
 * An agent opens each map that a member or its own snapshots have, as soon as it learns of it.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, MapOptions, MapView, ReplicatedMap } from "hearsay";
import { checkStoreName, kindOf } from "hearsay/replication";
import { policyOf } from "../coordination/held-rings.ts";

export type OpenedNode = Pick<HearsayNode, "maps" | "hasMap" | "local">;

/** What maps need of a node. */
export type MapNode = Pick<HearsayNode, "map"> & OpenedNode;

type Conflict = MapOptions<unknown>["conflict"];

/** How long a read waits for the first load of a durable map: the default timeout of a write. */
const LOAD_TIMEOUT_MS = 10_000;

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
  checkStoreName(kindOf(kind), name);
  return node.hasMap(name);
}

export function mapOf(
  node: MapNode,
  name: string,
  conflict: Conflict,
  policy?: string,
): ReplicatedMap {
  return node.map(name, {
    ...(conflict !== undefined && { conflict }),
    ...(policy !== undefined && { policy: policyOf(policy) }),
  });
}

/**
 * A map that has just been opened waits for its snapshot and for another member's copy, or for the database.
 * @throws HearsayError `ERR_DATABASE`, `ERR_MESSAGE_TOO_LARGE`
 */
export async function readyMap(
  node: MapNode,
  name: string,
  conflict: Conflict,
): Promise<ReplicatedMap | undefined> {
  if (!(await mapExists(node, conflict ?? "last-writer-wins", name))) return undefined;
  const map = mapOf(node, name, conflict);
  const signal = map.view().isDurable === true ? AbortSignal.timeout(LOAD_TIMEOUT_MS) : undefined;
  try {
    await map.checks.loaded(signal && { signal });
  } catch (error) {
    if (signal?.aborted !== true) throw error;
    const message = `the map ${JSON.stringify(name)} was not loaded within ${LOAD_TIMEOUT_MS} ms: check the database and the agent's log, and try again`;
    throw Object.assign(new HearsayError("ERR_DATABASE", message), { mayHaveRun: false });
  }
  return map;
}
