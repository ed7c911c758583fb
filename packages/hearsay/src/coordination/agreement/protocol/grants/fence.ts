/**
 * The other half of `recovery/endings.ts`. Under `"listed-majority"`, members can continue without
 * a quorum while this node is running, so a quorum alone does not permit this node to act.
 *
 * Invariant: while a silent member may take this node for unlisted, replaced or crashed, the leader
 * commits nothing, renews no lease, and answers no read. A later list does not show that the member
 * has not continued meanwhile, so a fence that lasts becomes a *doubt*, which only an election ends.
 * @see docs/protocols/agreement.md#the-fence
 * @module
 */
import { isAnswering } from "../consensus/follower-quorums.ts";
import { LIST_LIFE_MS } from "../instance-list.ts";
import { viewsOf } from "../replicated-state.ts";
import type { Fence, FollowerLeases, RingFacts, RingStep } from "../ring-state.ts";

/** A fence that a prompt lookup lifts causes no doubt. Followers in large clusters rarely look up. */
const DOUBT_MS = 1500;

/** Runs after each input. Returns whether this node's doubt forbids it to lead. */
export function reviewDoubt(step: RingStep): boolean {
  const { ring, cluster, now } = step;
  const state: FollowerLeases = ring;
  const isWaking = ring.resumed?.at === now;
  if (!ring.dropsUnlisted || (ring.role.type === "follower" && !isWaking)) return false;
  const fence = fenceOf(step, isWaking);
  const ageMs = cluster.instances.ageAt(now);
  // A leader renews its list so early that one failed lookup does not raise the fence.
  const isDue = ring.role.lead !== undefined && ageMs > LIST_LIFE_MS / 2 && ageMs <= LIST_LIFE_MS;
  if (isDue || fence?.cause === "unlisted") step.notify({ type: "listWanted" });
  if (fence !== undefined && fence.cause !== "blocked") {
    const names = [...new Set([...(ring.doubt?.names ?? []), ...fence.names])];
    const from = isWaking ? now : (ring.doubt?.from ?? now + DOUBT_MS);
    state.doubt = { cause: fence.cause, names, from };
  } else if (now < (ring.doubt?.from ?? 0)) state.doubt = undefined;
  return now >= (ring.doubt?.from ?? Infinity);
}

/** @param isWaking whether the node has just been blocked, and so has heard no member yet */
export function fenceOf({ ring, cluster, now }: RingFacts, isWaking = false): Fence | undefined {
  const { dropsUnlisted, replicated, resumed, role } = ring;
  const isUnlisted = cluster.instances.ageAt(now) > LIST_LIFE_MS;
  if (!dropsUnlisted || !replicated || !(resumed || isUnlisted || cluster.isAddressLost))
    return undefined;
  // After a block, answers to earlier rounds may have waited in the sockets.
  const isHeard = (name: string): boolean => {
    if (isWaking) return false;
    const follower = role.lead?.followers.get(name);
    if (follower === undefined) return role.lead?.closed.has(name) ?? cluster.is(name, "live");
    return isAnswering(follower) && (resumed?.term !== ring.term || follower.round > resumed.round);
  };
  const others = viewsOf(replicated).flatMap((view) =>
    view.flatMap(({ name, run }) => (run === ring.run ? [] : name)),
  );
  const unheard = new Set([...others.filter((name) => !isHeard(name)), ...cluster.failedSince()]);
  const names = cluster.mayAct([...unheard]);
  if (names.length > 0 ? isUnlisted || cluster.isAddressLost : isUnlisted && cluster.isSupplanted)
    return { cause: cluster.isAddressLost ? "addressLost" : "unlisted", names };
  // A watch that a proxy has closed during the block has looked like a crash of this node.
  const isAlone = resumed !== undefined && !others.some(isHeard);
  const live = names.filter((name) => cluster.live.has(name));
  return isAlone && live.length > 0 ? { cause: "blocked", names: live } : undefined;
}
