/**
 * Creates the directory of a simulated node in the same way as `createNode`. Maps and
 * `topics=pubsub` share the directory.
 * @module
 */
import { Directory } from "../../../hearsay/src/cluster/directory/index.ts";
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import { zonesOf } from "../../../hearsay/src/node/machine/zones.ts";
import type { NodeContext } from "../world/node-spec.ts";

export function directoryOf(
  { name, peers, epoch: startedAt }: NodeContext,
  membership: Membership,
): Directory {
  const epoch = Math.max(0, startedAt);
  const zoneOf = zonesOf(membership, undefined);
  return new Directory({ name, epoch, peers, zoneOf, degraded: membership.degraded });
}
