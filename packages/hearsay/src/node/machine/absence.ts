/**
 * Decides whether an instance that is no live member may still be running. The doubts of maps and
 * the account of `close()` both ask here.
 *
 * Invariant: silence never shows that an instance has stopped. A leave, an exit, a crash that a
 * watch has seen, `forceLeave`, a drop from discovery, or another member at its address does.
 * @module
 */
import { CONVERGENCE_MS, DAY_MS } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import type { AgreementProtocol } from "../../coordination/agreement/protocol/index.ts";

type Cluster = AgreementProtocol["cluster"];

/** A member of which this node has only heard from others has the fate `unknown`. */
export function mayRunApart(cluster: Cluster, name: string, address: Address): boolean {
  if (!cluster.is(name, "silent") && !cluster.is(name, "unknown")) return false;
  if (address === cluster.address || cluster.instances.lacks(address)) return false;
  return !cluster.live.keys().some((other) => cluster.addressOf(other) === address);
}

/**
 * Returns the time from which an instance that may be running can have been unreachable, or
 * `Infinity` if there is no such instance.
 */
export function absentSince(cluster: Cluster, now: Instant): number {
  const { occupants, instances, silentSeeds } = cluster;
  const { addresses = [], refusing = [] } = instances.latest ?? {};
  const listed = addresses.filter((one) => one !== cluster.address && !refusing.includes(one));
  const unreached = new Set([...silentSeeds, ...listed]);
  if (unreached.values().some((address) => !occupants.has(address))) return -Infinity;
  const times = cluster.failedSince().flatMap((name) => {
    const { address, since, suspectedAt = since, joinedAt } = cluster.recordOf(name);
    if (address === undefined || occupants.get(address) !== name) return [];
    const isForgotten = now - since >= DAY_MS && !unreached.has(address);
    if (isForgotten || !mayRunApart(cluster, name, address)) return [];
    return (suspectedAt > joinedAt ? suspectedAt : since) - CONVERGENCE_MS;
  });
  return times.reduce((a, b) => Math.min(a, b), Infinity);
}
