/**
 * How the fencing tokens of a ring with quorums follow the wall clock.
 *
 *     bootstrap      tokens start at the clock, which is the history id
 *     steady state   each token adds 1, but tokens lag the clock by at most the allowed skew
 *     recovery       tokens jump to the clock, and so they do after a restart from disks
 *
 * A recovery cannot know the last tokens of the lost voters. Because of the lag, no lost leader's
 * clock has moved those tokens past the survivor's clock.
 * @see docs/protocols/agreement.md#fencing-tokens
 * @module
 */
import { MINUTE_MS, SECOND_MS } from "../../../../core/kernel/index.ts";
import type { ReplicatedState } from "../replicated-state.ts";
import { isLeased } from "../quorums.ts";
import { DRAWS_PER_MS, drawTimed, statePositionOf } from "../ring-state.ts";
import type { RingStep } from "../ring-state.ts";

/** The maximum difference between wall clocks that docs/guarantees.md allows. */
const MAX_SKEW_MS = 5 * MINUTE_MS;

/** The lower bound of a new token in a ring without an arbiter. */
export function lowestToken(step: RingStep): number {
  const { ring } = step;
  const clock = drawTimed(step);
  if (!isLeased(ring.rule)) return clock;
  return Math.max(statePositionOf(ring).historyId, clock - MAX_SKEW_MS * DRAWS_PER_MS);
}

/** An upper bound of the tokens that lost voters can have granted after this replicated state. */
export function lostTokenBound(step: RingStep, { lastToken, position }: ReplicatedState): number {
  const { ring, now } = step;
  const clock = clockToken(step);
  // A term that is ahead of the clock comes from an earlier recovery, whose replicated state this
  // node may lack.
  const recovered = ring.term * DRAWS_PER_MS;
  const known = Math.max(
    lastToken,
    position.historyId,
    ring.floor,
    recovered > clock ? recovered : 0,
  );
  // Tokens that started from a faster clock may still be ahead of this clock. No leader grants a
  // million tokens a second.
  const unseenMs = Math.ceil(now - ring.leaderlessSince) + SECOND_MS;
  return Math.max(clock, known + unseenMs * DRAWS_PER_MS);
}

/**
 * Like `lostTokenBound`, but for a floor that members without a replicated state have just
 * reported. Their floors already follow the clocks of the voters. Adding the time without a leader
 * would put tokens ahead of all clocks by that time, so that tokens would decrease after a restart
 * of all instances.
 */
export function inheritedTokenBound(step: RingStep): number {
  const { floor } = step.ring;
  const clock = clockToken(step);
  return floor > clock ? floor + SECOND_MS * DRAWS_PER_MS : clock;
}

/**
 * Gives the jobs and locks of a recovered state new tokens above `bound`, and returns the last
 * token. Lost voters may have granted the same keys again, so no waiter may start with its old
 * token. Work that runs with an old token is aborted, except on this node, whose lease proves that
 * its grants are still valid.
 */
export function renewTokens(
  { ring }: RingStep,
  { grants }: ReplicatedState,
  bound: number,
): number {
  let token = bound;
  for (const [key, grant] of grants) {
    const isHeldHere = grant.run === ring.run && ring.claims.get(grant.claim)?.phase === "held";
    if (grant.ttlMs === 0 && !isHeldHere) grants.set(key, { ...grant, token: ++token });
  }
  return token;
}

export function clockToken({ ring, now }: RingStep): number {
  return Math.floor(ring.wallOrigin + now) * DRAWS_PER_MS;
}
