/**
 * The cluster name under which a member keeps its rows in the database, by its metadata.
 * @module
 */
import { channelBit, HAS_DATABASE } from "../../core/kernel/index.ts";
import { channelsIn, clusterIn } from "../../gossip/swim/index.ts";
import type { Membership } from "../../gossip/swim/index.ts";

/** Empty for a member without a cluster name, and `undefined` for a member without a database. */
export function databaseClusterIn(meta: Uint8Array): string | undefined {
  return (channelsIn(meta) & channelBit(HAS_DATABASE)) === 0 ? undefined : (clusterIn(meta) ?? "");
}

/** Returns `databaseClusterIn` by the name of a member; `undefined` for an unknown member. */
export function databaseClustersOf(membership: Membership): (member: string) => string | undefined {
  // Each message of a durable map needs the name, and metadata seldom changes.
  const known = new WeakMap<Uint8Array, string | undefined>();
  return (member) => {
    const meta = membership.metaOf(member);
    if (meta === undefined) return undefined;
    if (!known.has(meta)) known.set(meta, databaseClusterIn(meta));
    return known.get(meta);
  };
}
