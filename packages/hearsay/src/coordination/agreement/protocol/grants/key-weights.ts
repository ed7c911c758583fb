/**
 * The weights that the leader proposes. The leader lowers the weight of a degraded member by
 * itself, because a request from that member might never arrive.
 * @see docs/protocols/agreement.md
 * @module
 */
import { later } from "../../../../core/kernel/index.ts";
import { DEGRADED_SHARE } from "../../../../cluster/ownership/index.ts";
import type { ClusterState } from "../cluster-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";
import type { RingStep } from "../ring-state.ts";
import type { Follower, LeaderState, Owning, EvictionHistory } from "../leader-state.ts";
import { isSilent } from "../consensus/follower-quorums.ts";

/**
 * This equals 60 probe intervals, within which a member with heavy packet loss declares itself
 * degraded.
 */
const HOLD_DOWN_HEARTBEATS = 120;

/** @param current the member's weight in the view, or 0 for a new member */
export function nextWeight(
  step: RingStep,
  lead: LeaderState,
  { name, run, settings: { weight } }: Follower,
  current: number,
): number {
  const { ring, cluster } = step;
  if (!mayBeDegraded(cluster, name) && !isHeldDown(step, lead, run)) return weight;
  // These rings do not use their view to assign keys.
  if (!isLeased(ring.rule) || ring.kind === "map") return weight;
  // A member that is only suspected of being degraded gets no new keys, but keeps its current keys.
  return cluster.isDegraded(name) || current < weight ? weight * DEGRADED_SHARE : weight;
}

/**
 * A departed member also counts, because a member that was declared dead can reach the leader
 * before gossip reports that it is degraded.
 */
export function mayBeDegraded(cluster: ClusterState, name: string): boolean {
  return cluster.isDegraded(name) || (cluster.hasDeparted(name) && cluster.isDegradationEnabled);
}

/** Records evictions. Call it before publishing a view that omits the processes in `removed`. */
export function noteEvictions(
  step: RingStep,
  lead: LeaderState,
  members: readonly ViewMember[],
  removed: readonly number[],
): void {
  const { cluster, now, timing } = step;
  const { evictions } = lead as Owning<EvictionHistory>;
  if (removed.length === 0) return;
  for (const [run, { until }] of evictions) if (until <= now) evictions.delete(run);
  if (!cluster.isDegradationEnabled) return;
  const until = later(now, HOLD_DOWN_HEARTBEATS * timing.heartbeatMs);
  for (const member of members) {
    if (removed.includes(member.run) && isSilent(step, lead, member))
      evictions.set(member.run, { until, isRepeated: evictions.has(member.run) });
  }
}

/**
 * Whether a member keeps a low weight because it was evicted repeatedly. A lease expires sooner
 * than a member can declare itself degraded, so its keys could otherwise move back and forth many
 * times. If more than a third of the members are affected, the cause lies elsewhere, and no member
 * is held down.
 */
function isHeldDown(
  { now }: RingStep,
  { evictions, followers }: LeaderState,
  run: number,
): boolean {
  const isFlapping = (one: number): boolean => {
    const eviction = evictions.get(one);
    return eviction?.isRepeated === true && now < eviction.until;
  };
  return (
    isFlapping(run) &&
    3 * [...followers.values()].filter((one) => isFlapping(one.run)).length <= followers.size
  );
}
