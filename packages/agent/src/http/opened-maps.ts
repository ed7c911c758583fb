/**
 * Reads maps, sets and counters without opening them: an open one stays open on every agent.
 *
 * An agent opens each map that any member has, as soon as it receives news of it. So a name that is
 * not open has no content, or its news is still on the way.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { HearsayNode, MapView } from "hearsay";
import { checkStoreName, kindOf } from "hearsay/replication";

export type OpenedNode = Pick<HearsayNode, "maps" | "members">;

const LOOK_MS = 50;
const NEWS_MS = 500;
/** A process that has just started reads its snapshots, and compares its maps with others. */
const START_MS = 10_000;
const FIRST_NEWS_MS = 3000;

export function isMapOpen(node: OpenedNode, name: string): boolean {
  return node.maps().some((map) => map.name === name);
}

/**
 * Waits for news that may be on the way. Resolves with whether the name is open then.
 * @throws HearsayError `ERR_OPTION` for a name that none of this kind can have
 */
export async function isOpenSoon(
  node: OpenedNode,
  kind: MapView["kind"],
  name: string,
): Promise<boolean> {
  if (isMapOpen(node, name)) return true;
  checkStoreName(kindOf(kind), name);
  const hasStarted = process.uptime() * 1000 > START_MS;
  const isAlone = node.members().filter(({ state }) => state === "alive").length < 2;
  if (hasStarted && isAlone) return false;
  const boundMs = hasStarted ? NEWS_MS : FIRST_NEWS_MS;
  for (let waitedMs = 0; waitedMs < boundMs; waitedMs += LOOK_MS) {
    await sleep(LOOK_MS);
    if (isMapOpen(node, name)) return true;
  }
  return false;
}
