/**
 * Reads maps, sets and counters without creating them, because even an empty map stays open on
 * every agent for a day.
 *
 * An agent opens a map as soon as it learns that another member or one of its own snapshots has
 * that map.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode, MapOptions, MapView, ReplicatedMap } from "hearsay";
import { checkStoreName, kindOf } from "hearsay/internal";
import { policyOf } from "../coordination/held-rings.ts";

export type OpenedNode = Pick<HearsayNode, "maps" | "hasMap" | "local">;

/** The part of a node that the map routes use. */
export type MapNode = Pick<HearsayNode, "map"> & OpenedNode;

export type ListingNode = Pick<HearsayNode, "heldMaps">;

type Conflict = MapOptions<unknown>["conflict"];

/** How long a read waits for the first load of a durable map: the default timeout of a write. */
const LOAD_TIMEOUT_MS = 10_000;

/** Omits destroyed maps, which an agent holds only for their tombstones. */
export function listedMaps(node: ListingNode): MapView[] {
  return node.heldMaps().flatMap((held) => (held.isDestroyed ? [] : held.view()));
}

export function isMapOpen(node: OpenedNode, name: string): boolean {
  return node.maps().some((map) => map.name === name);
}

/**
 * Whether a map, set or counter with this name exists.
 * @throws HearsayError `ERR_OPTION` if the name is invalid for this kind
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
 * Returns the map once it has loaded, or `undefined` if it does not exist. A newly opened map loads
 * from its snapshot and another member's replica, or from the database.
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
