/**
 * Two running members have the same voter id if their snapshot directories are copies, as in a
 * machine image. They would count as one voter, and could each vote in the same term. So when they
 * meet, one member keeps the id, and the other member becomes a new voter.
 * @see docs/protocols/recovery.md#copied-disks
 * @module
 */
import { replaceVoterId } from "../consensus/acceptor.ts";
import { reviewClaims } from "../grants/own-claims.ts";
import { isAhead } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import { drawId, persist, statePositionOf } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";
import type { RingStatus } from "../wire.ts";
import { endState } from "./roles.ts";
import { askStatus, sendStatus } from "./status-messages.ts";

/**
 * Returns true if the sender of a status has this node's voter id, and this node has therefore
 * given up the id.
 */
export function yieldsToCopy(step: RingStep, from: string, status: RingStatus): boolean {
  const { ring } = step;
  if (from === step.self || status.voterId !== ring.voterId || status.rule === "") return false;
  step.notify({ type: "ringCopied", member: from });
  const histories = [statePositionOf(ring).historyId, status.position.historyId];
  // If the copies belong to two separate rings, the younger ring yields, and its voters then draw
  // new ids anyway.
  if (!histories.includes(0) && histories[0] !== histories[1]) return false;
  if (keepsId(step, from, status)) {
    sendStatus(step, from);
    return false;
  }
  endState(step, true);
  // Replace the id twice, because a `formerVoterId` that equals the copy's id would signal that the
  // copy has restarted.
  for (let i = 0; i < 2; i++) replaceVoterId(ring, drawId(step.rng), true);
  persist(ring);
  reviewClaims(step);
  return true;
}

/**
 * Asks for the status of a voter that has this node's id under another name. That voter is either
 * an earlier process of this node or a running copy.
 */
export function askPossibleCopy(step: RingStep, view: readonly ViewMember[]): void {
  const { ring, self } = step;
  const holder = view.find(({ voterId, isVoter }) => isVoter && voterId === ring.voterId);
  if (holder !== undefined && holder.name !== self) askStatus(step, [holder.name]);
}

/**
 * Whether this node keeps the shared id. Both members apply the same order: the later state wins,
 * then the process that is in the view, then the smaller name.
 */
function keepsId({ ring, self }: RingStep, copy: string, { position, run }: RingStatus): boolean {
  const own = statePositionOf(ring);
  if (isAhead(own, position) || isAhead(position, own)) return isAhead(own, position);
  const member = ring.replicated?.members.find((one) => one.run === ring.run || one.run === run);
  return member === undefined ? self < copy : member.run === ring.run;
}
