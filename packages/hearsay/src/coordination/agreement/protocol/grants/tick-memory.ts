/**
 * The rule that keeps a tick from running twice when one ring replaces another:
 *
 *     a ring grants a call only if it knows every tick that can have run since the call began
 *
 * The *tick memory* is the period for which a ring knows all ticks. A ring that inherits its
 * predecessor's ticks also inherits the period that they cover. A ring that may lack some ticks
 * starts a new period, and older calls are skipped. A ring without a known predecessor covers all
 * calls, so a new cluster needs no start-up delay.
 *
 * Messages carry the period as an age, `memoryMs`. A network delay can only shorten the period.
 * @see docs/protocols/agreement.md#ticks
 * @module
 */
import { DAY_MS, later } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import type { Grant, ReplicatedState } from "../replicated-state.ts";
import { MAX_TICKS } from "../limits.ts";
import { DRAWS_PER_MS, persist } from "../ring-state.ts";
import type { Election, InheritedTicks, RingState, RingStep } from "../ring-state.ts";
import type { RingAnnouncement, RingStatus } from "../wire.ts";
import { isExpendable, trimTicks } from "./tick-retention.ts";
import { raiseTokenFloor } from "./token-floor.ts";

/** A period that exceeds the age of any call, and of any one-time token of a map. */
const FULL_MEMORY_MS: number = 10_000 * DAY_MS;

/**
 * Creates the grant of a tick that has run in another history of the ring, so that no claim in this
 * history can take it.
 */
export function takenTick(key: string, ttlMs: number): Grant {
  return { key, run: 0, claim: 0, token: 0, ttlMs, isRecalled: false, isTaken: true };
}

/**
 * Returns the ticks of a replicated state. Open grants are included, because their holders may have
 * run the ticks.
 */
export function ticksOf(replicated: ReplicatedState | undefined): Grant[] {
  return [...(replicated?.grants.values() ?? [])].filter(({ ttlMs }) => ttlMs > 0);
}

/** Keeps ticks outside the replicated state, until a committed state has them. */
export function keepTicks({ ring, now }: RingStep, ticks: readonly Grant[]): void {
  if (ticks.length === 0) return;
  const wallMs = Math.max(0, Math.ceil(ring.wallOrigin + now));
  const all = new Map(ring.ticks.map((tick) => [tick.key, tick]));
  for (const { key, ttlMs, grantedAtMs = wallMs } of ticks)
    all.set(key, { ...takenTick(key, ttlMs), grantedAtMs });
  const state: InheritedTicks = ring;
  state.ticks = trimTicks([...all.values()]);
  persist(ring);
}

/**
 * Keeps the ticks of a replicated state that this node discards. Open grants that this node has not
 * taken are omitted, because they may never have been committed.
 */
export function keepOwnTicks(step: RingStep): void {
  const { replicated, run, claims } = step.ring;
  const hasRun = (tick: Grant): boolean =>
    tick.isTaken || (tick.run === run && claims.get(tick.claim)?.phase === "held");
  keepTicks(step, ticksOf(replicated).filter(hasRun));
}

/** Shortens the tick memory, because ticks that ran before `since` may be unknown. */
export function limitMemory({ ring: { memory } }: RingStep, since: Instant): void {
  memory.since = Math.max(memory.since, since) as Instant;
}

/** The length of the period that this node's ticks cover, at least 1. */
export function memoryMsOf({ ring, now }: RingStep, since: number = ring.memory.since): number {
  return Math.max(1, Math.min(FULL_MEMORY_MS, Math.floor(now - since)));
}

/**
 * Returns the `memoryMs` for a status or an announcement, which is 0 if this node knows of no
 * earlier ring.
 */
export function reportedMemoryMs(step: RingStep): number {
  const since = Math.max(step.ring.memory.since, heldUntil(step));
  return since === -Infinity ? 0 : memoryMsOf(step, since);
}

/** Returns the `floor` for a status: an upper bound of all tokens that this node can know of. */
export function reportedFloor({ ring, now }: RingStep): number {
  const { replicated, floor, memory, wallOrigin } = ring;
  const timed =
    replicated === undefined
      ? memory.tokenOrigin + now * DRAWS_PER_MS
      : Math.max(replicated.lastToken, (wallOrigin + now) * DRAWS_PER_MS);
  return Math.ceil(Math.max(floor, timed));
}

/**
 * Records that other members already run a ring of this name, with the policy `rule`. That ring may
 * have run ticks that this node does not know of.
 */
export function noteExistingRing(step: RingStep, rule: string): void {
  const { ring } = step;
  const { replicated, memory } = ring;
  if (replicated === undefined) noteOtherPolicy(step, rule);
  const isForeign = rule !== String(ring.rule);
  if (replicated === undefined && (isForeign || memory.heldUnder === "")) memory.heldUnder = rule;
}

/**
 * Returns the policy of a ring with this name that has not passed its ticks to this node, if that
 * policy differs from this node's.
 */
export function otherPolicyOf({
  replicated,
  memory,
  rule,
}: Readonly<RingState>): string | undefined {
  const isOther = memory.heldUnder !== "" && memory.heldUnder !== String(rule);
  return replicated === undefined && isOther ? memory.heldUnder : undefined;
}

/**
 * Collects evidence, from announcements and from the last election, of a ring with this name that
 * this node is not part of.
 */
export function watchExistingRing(step: RingStep): void {
  const { ring, cluster } = step;
  if (ring.replicated !== undefined) return;
  const hint = cluster.hintOf(ring.name);
  if (hint !== undefined && !cluster.is(hint.leaderName, "gone")) noteExistingRing(step, hint.rule);
  for (const name of ring.awaited ?? []) ring.memory.awaited.add(name);
}

/**
 * Collects evidence from a status whose sender has the replicated state of a ring that this node is
 * not part of.
 */
export function onExistingRingStatus(step: RingStep, { rule, position, floor }: RingStatus): void {
  const { ring, now } = step;
  const { memory } = ring;
  const { historyId, term } = position;
  if (ring.replicated !== undefined || historyId === 0) return;
  if (historyId === memory.ended.historyId && term <= memory.ended.term) return;
  noteExistingRing(step, rule);
  // If that ring crashes, its last token is unknown, but tokens cannot have grown faster than the
  // wall clock.
  memory.tokenOrigin = Math.max(memory.tokenOrigin, floor - now * DRAWS_PER_MS);
}

/** Inherits the ticks and tokens of a ring whose last member has left. */
export function inheritEnded(step: RingStep, announcement: RingAnnouncement): void {
  const { ring, now } = step;
  const { rule, historyId, term, memoryMs, ticks, lastToken } = announcement;
  raiseTokenFloor(ring, lastToken);
  keepTicks(step, ticks);
  if (ring.replicated !== undefined) return;
  noteOtherPolicy(step, rule);
  if (rule !== "all" || ring.rule !== "all") limitMemory(step, later(now, -memoryMs));
  ring.memory.ended = { historyId, term };
  ring.memory.endedAt = now;
  forgetExistingRing(step);
}

/**
 * Whether an answer may report an empty tick memory only because the previous ring's final
 * announcement was still in flight. The candidate then asks again, because an empty tick memory
 * makes the next ring skip ticks.
 */
export function mayPredateEnd({ ring, timing }: RingStep, election: Election): boolean {
  const { endedAt } = ring.memory;
  if (endedAt === undefined || election.startedAt >= later(endedAt, timing.heartbeatMs))
    return false;
  return [...election.answers.values()].some(({ memoryMs }) => memoryMs === 1);
}

/**
 * Inherits the ticks, tick memory and token floors from the answers of an election. Called before a
 * ring is bootstrapped or recovered.
 */
export function inheritAnswers(step: RingStep, answers: Iterable<RingStatus>): void {
  const { ring, now } = step;
  for (const { rule, ticks, memoryMs, floor, position } of answers) {
    if (rule === "" || rule === String(ring.rule)) keepTicks(step, ticks);
    if (rule !== String(ring.rule)) continue;
    // Ignore the short tick memory of a member without a replicated state, because this node's
    // state contains the ticks that the member has missed.
    const isOutsider = position.historyId === 0 && ring.replicated !== undefined;
    if (memoryMs > 0 && !isOutsider) limitMemory(step, later(now, -memoryMs));
    if (position.historyId === 0) raiseTokenFloor(ring, floor);
  }
}

/** Adopts the tick memory of the leader that this node starts to follow. */
export function adoptMemory(step: RingStep, memoryMs: number): void {
  const { ring, now } = step;
  const { heldUnder } = ring.memory;
  const own = String(ring.rule);
  const isUnaware = memoryMs === 0 && heldUnder !== "" && heldUnder !== own;
  if (isUnaware || memoryMs > 0) limitMemory(step, later(now, -memoryMs));
  // While this node was away, the ring may have forgotten ticks.
  if (own !== "all" && ring.leaseUntil === undefined && ring.role.lead === undefined)
    keepOwnTicks(step);
  forgetExistingRing(step);
  ring.memory.heldUnder = own;
}

export function forgetExistingRing({ ring: { memory } }: RingStep): void {
  memory.heldUnder = "";
  memory.tokenOrigin = -Infinity;
  memory.awaited.clear();
}

function noteOtherPolicy({ ring, now }: RingStep, rule: string): void {
  if (ring.claimsRows && rule !== ring.rule) ring.memory.otherPolicyAt = ring.wallOrigin + now;
}

/**
 * Returns the latest time at which this name may have been used by a ring whose ticks this node has
 * not inherited.
 */
function heldUntil({ ring, cluster, now }: RingStep): number {
  const { heldUnder, awaited } = ring.memory;
  if (ring.replicated !== undefined) return -Infinity;
  const endOf = (name: string): number =>
    (ring.dropsUnlisted ? cluster.recordOf(name).crash?.at : undefined) ?? now;
  const lastEnd = Math.max(...[...awaited].filter((name) => !cluster.live.has(name)).map(endOf));
  // Under `all`, running a tick twice is better than skipping it. With an arbiter, the record
  // contains the ticks.
  const isExempt = ring.rule === "all" || ring.rule === "arbiter";
  if (heldUnder !== "" && !(isExempt && heldUnder === ring.rule)) return now;
  return isExempt ? lastEnd : Math.max(lastEnd, cluster.unknownPeerDroppedAt);
}

/** Restores the inherited ticks from the vote file. */
export function restoreTicks({ ring }: RingStep, ticks: readonly Grant[]): void {
  const state: InheritedTicks = ring;
  state.ticks = ticks;
}

/**
 * Inherited ticks need no second copy once a committed state has them. A full ring takes no
 * expendable ticks, so those are dropped too.
 */
export function dropCommittedTicks(step: RingStep, { grants }: ReplicatedState): void {
  const state: InheritedTicks = step.ring;
  const isFull = grants.size >= MAX_TICKS;
  state.ticks = state.ticks.filter(
    (tick) => !grants.has(tick.key) && !(isFull && isExpendable(step, tick)),
  );
}

/** Remembers members that may have continued the ring. */
export function rememberAwaited({ memory }: InheritedTicks, names: readonly string[]): void {
  for (const name of names) memory.awaited.add(name);
}
