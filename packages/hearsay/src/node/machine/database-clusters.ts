/**
 * Reads from a member's metadata the cluster name under which the member keeps its rows in the
 * database.
 * @module
 */
import { channelBit, HAS_DATABASE } from "../../core/kernel/index.ts";
import { channelsIn, clusterIn } from "../../gossip/swim/index.ts";
import type { Membership } from "../../gossip/swim/index.ts";

/**
 * Returns the cluster name, an empty string for a member without a cluster name, or `undefined` for
 * a member without a database.
 */
export function databaseClusterIn(meta: Uint8Array): string | undefined {
  return (channelsIn(meta) & channelBit(HAS_DATABASE)) === 0 ? undefined : (clusterIn(meta) ?? "");
}

/**
 * Returns a function that applies `databaseClusterIn` to the member with a given name. The function
 * returns `undefined` for an unknown member.
 */
export function databaseClustersOf(membership: Membership): (member: string) => string | undefined {
  // The result is cached, because each message of a durable map needs it and metadata seldom
  // changes.
  const known = new WeakMap<Uint8Array, string | undefined>();
  return (member) => {
    const meta = membership.metaOf(member);
    if (meta === undefined) return undefined;
    if (!known.has(meta)) known.set(meta, databaseClusterIn(meta));
    return known.get(meta);
  };
}
