/**
 * A node without a cluster name refuses to open a map that is open only on members with a cluster
 * name, because it would serve an empty map and commit writes that those members never read.
 * @see docs/protocols/durable-maps.md#members-with-other-rows
 * @module
 */
import type { PeerId } from "../../../core/kernel/index.ts";
import { namedMembers, otherClusterOf } from "./cluster-names.ts";
import { notify } from "./state.ts";
import type { DurableMap, Step } from "./state.ts";
import { enqueue } from "./writes.ts";

/**
 * Whether a `set` or `delete` must wait for the decision of `mayOpen`. Once one write has waited,
 * all later writes wait too, which preserves their order.
 */
export function holdsPuts(step: Step, map: DurableMap): boolean {
  map.holdsPuts ||= map.membership !== "listed" && namedMembers(step).length > 0;
  return map.holdsPuts;
}

/**
 * Whether a replica created by `holdAll` must stay a plain replica although this member has made
 * the map durable. If the cluster names differ, the replica would import its keys into different
 * database rows, and close its store before the member has copied them.
 */
export function keepsPlainStore({ parts }: Step, peer: PeerId, map: string): boolean {
  return otherClusterOf(parts, peer) !== undefined && parts.plain?.store(map) !== undefined;
}

/**
 * Decides whether a new map may be opened, once the directory has listed its replicas. Also returns
 * false while the decision is waiting for a mark to be read.
 */
export function mayOpen(step: Step, map: DurableMap): boolean {
  const { parts } = step;
  const replicas = parts.directory.membersWith("durable", map.name);
  const named = replicas.filter((peer) => otherClusterOf(parts, peer) !== undefined);
  // An open plain store may be the last copy of the map, so its import must continue.
  if (parts.cluster === "" && named[0] !== undefined && !parts.plain?.store(map.name)) {
    // Replicas without a cluster name that are themselves still opening the map do not count. They
    // have neither written the mark nor begun a migration.
    const isImporting = parts.directory.membersWith("store", map.name).length > 0;
    const isInUse = named.length < replicas.length && (isImporting || map.isMarkedMigrated);
    if (isInUse === undefined) return false;
    if (!isInUse) {
      map.membership = "refused";
      map.holdsPuts = true;
      const member = parts.peers.nameOf(named[0]);
      const received = otherClusterOf(parts, named[0]) as string;
      const unsent = Array.from(map.blocked, ({ id }) => id);
      notify(step, { type: "durableRefused", map: map.name, member, received, unsent });
      return false;
    }
  }
  map.holdsPuts = false;
  for (const pending of map.blocked) {
    if (pending.operation.type === "put" && map.blocked.delete(pending))
      enqueue(step, map, pending);
  }
  return true;
}
