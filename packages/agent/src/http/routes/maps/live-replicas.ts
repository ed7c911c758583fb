/**
 * Lets an import wait for the other replicas of a map only while one of them is alive.
 * @module
 */
import type { HearsayNode, ReplicatedMap } from "hearsay";

export type ReplicaNode = Pick<HearsayNode, "events" | "member" | "members">;

/**
 * Whether only a suspected member could still send the map's initial state. The map would then wait
 * until that member is declared dead.
 */
export function awaitsSuspect(node: ReplicaNode, map: ReplicatedMap): boolean {
  return !isReplicated(node, map) && node.members().some(({ state }) => state === "suspect");
}

/**
 * Runs work that needs another replica, and returns `undefined` as soon as no other replica is
 * alive. A suspected replica does not count as alive, because in a large cluster a write would time
 * out before that replica is declared dead.
 */
export async function whileReplicated<T>(
  node: ReplicaNode,
  map: ReplicatedMap,
  work: () => Promise<T>,
): Promise<T | undefined> {
  if (!isReplicated(node, map)) return undefined;
  const events = node.events();
  const untilAlone = async (): Promise<undefined> => {
    for await (const _ of events) if (!isReplicated(node, map)) return;
  };
  try {
    return await Promise.race([work(), untilAlone()]);
  } finally {
    await events.return?.();
  }
}

function isReplicated(node: ReplicaNode, map: ReplicatedMap): boolean {
  return map.view().holders.some((name) => node.member(name)?.state === "alive");
}
