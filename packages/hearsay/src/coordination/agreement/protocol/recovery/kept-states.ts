/**
 * The ring of a map keeps its replicated state on disk after a graceful leave, so that its members
 * can restart in any order.
 *
 * - The state of a member that left early lists the members that stayed, so it cannot act without a
 *   quorum of those members.
 * - The state of the last members has an empty view, and a quorum of its prior view resumes the
 *   ring.
 *
 * @see docs/protocols/recovery.md
 * @module
 */
import { isPlaceholder, viewsOf } from "../replicated-state.ts";
import type { ReplicatedState, ViewMember } from "../replicated-state.ts";
import type { RingState, RingStep } from "../ring-state.ts";
import type { Follower } from "../leader-state.ts";
import type { RingSuccessors, StoredCopy } from "../wire.ts";

type RunningFollower = Pick<Follower, "name" | "run" | "voterId" | "settings">;

/**
 * @param announced successors from a later announcement, which replace the voters of the replicated
 * state
 */
export function storedCopyOf(
  { position, epoch, members }: ReplicatedState,
  announced: RingSuccessors | undefined,
): StoredCopy {
  const names = members.filter(({ isVoter }) => isVoter).map(({ name }) => name);
  return { position, epoch: epoch?.id, successors: announced ?? { term: position.term, names } };
}

/** Whether a node that closes the ring keeps its replicated state. */
export function keepsState(ring: RingState): boolean {
  return (ring.reported.isClosing || isReopenedTooLate(ring)) && isKeptOnDisks(ring);
}

/**
 * Whether this node is one of the last members, and has reopened the ring while the ring's end was
 * being committed.
 */
function isReopenedTooLate(ring: RingState): boolean {
  const { wanted, hasLeft, replicated, isCommitted } = ring;
  const hasEnded = isCommitted && replicated?.members.length === 0;
  // Once the node has left, keep the decision unchanged while the last write is in flight.
  const isWanted = wanted.isEligible || hasLeft;
  return hasEnded && isWanted && isInView(replicated.prior ?? [], ring);
}

/**
 * A matching voter id also counts, because a process that has restarted from its disk carries its
 * predecessor's vote, which a commit may need.
 */
function isInView(
  view: readonly ViewMember[],
  { run, voterId }: Pick<ViewMember, "run" | "voterId">,
): boolean {
  return view.some(
    (one) => one.run === run || (one.voterId === voterId && one.isVoter && !isPlaceholder(one)),
  );
}

/**
 * Whether a follower would have to wait for the disks of the last members, if the ring ended now.
 */
export function outlivesRing(
  { ring, self }: RingStep,
  { name, settings }: RunningFollower,
): boolean {
  const { isClosing, process } = settings;
  return name !== self && !isClosing && process?.hasDisk === true && isKeptOnDisks(ring);
}

/**
 * Whether a follower would discard its own state and bootstrap a second ring if it received the
 * ring's last replicated state. If it keeps its older state, it continues the history or waits for
 * the disks of the last members.
 */
export function mayBootstrapAgain(
  step: RingStep,
  replicated: ReplicatedState,
  follower: RunningFollower,
): boolean {
  const isMember = viewsOf(replicated).some((view) => isInView(view, follower));
  return !isMember && outlivesRing(step, follower);
}

/**
 * Whether all voters keep the replicated state on disk. A node must not wait for voters that can
 * never return with their votes.
 */
export function isKeptOnDisks({ disk, replicated }: RingState): boolean {
  if (!disk.keepsState || replicated === undefined) return false;
  return viewsOf(replicated).every((view) =>
    view.every((one) => !one.isVoter || one.process?.hasDisk === true),
  );
}

/**
 * Whether the replicated state comes from the disk, and this process has taken no part in the ring
 * yet.
 */
export function isOnlyRestored({ replicated, run, committed, role }: RingState): boolean {
  if (replicated === undefined || committed !== undefined || role.leader !== undefined)
    return false;
  return viewsOf(replicated).every((view) => view.every((one) => one.run !== run));
}
