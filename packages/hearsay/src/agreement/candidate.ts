/**
 * Elections. A candidate first polls, which binds no voter, and asks for votes only if it would get them. So a node that is cut off
 * never disturbs a coordinator (Raft's pre-vote).
 *
 *     first attempt    the members of its view; without one, a few members that can name the coordinator
 *     later attempts   all members of the cluster
 *
 * A voter gives each term once, and only to a candidate whose ledger is not behind its own.
 * @module
 */
import { later } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import { consultArbiter } from "./arbiter-calls.ts";
import { isAhead, viewsOf } from "./ledger.ts";
import { isLeased } from "./quorums.ts";
import { persist, ledgerPositionOf, sendTo } from "./ring-state.ts";
import type { Election, RingStep } from "./ring-state.ts";
import { becomeOrphan, defect, isStranded, rankOf, staggerOf } from "./roles.ts";
import { announceTo, sendStatus } from "./statements.ts";
import { mayRunOtherwise, tally } from "./tally.ts";
import type { Mandate } from "./tally.ts";
import type { Canvass, RingStatus } from "./wire.ts";

/** Members that a node without a ledger asks first. */
const GUIDES = 2;

/** Its coordinator is silent, its attempt has taken too long, or its turn has come. */
export function campaign(step: RingStep): void {
  const { ring, roster, now, timing } = step;
  if (ring.coordinator !== undefined) return becomeOrphan(step);
  if (ring.election !== undefined) return fail(step);
  ring.campaignedAt = now;
  const mayFound = ring.told.isEligible && (ring.failures > 0 || roster.listeners.length === 0);
  const isWide = ring.ledger === undefined ? mayFound : ring.failures > 0;
  // Members that start together must know each other before they found a ring.
  const settledAt = later(Math.min(roster.grownAt, ring.orphanedAt) as Instant, 2 * timing.beatMs);
  const hasQuorums = isLeased(ring.rule) && ring.rule !== "arbiter";
  if (ring.ledger === undefined && isWide && hasQuorums && now < settledAt) {
    ring.campaignAt = later(settledAt, staggerOf(step));
    return;
  }
  canvass(step, 0, isWide, isWide ? roster.listeners : nearest(step));
  if (ring.rule === "arbiter" && ring.ledger !== undefined) consultArbiter(step);
}

/** Without a poll: the coordinator has handed over, or is this node and needs a higher term. */
export function standAtOnce(step: RingStep): void {
  const { ring } = step;
  becomeOrphan(step, step.timing.silenceMs);
  if (ring.rule !== "arbiter") return canvass(step, nextTerm(step), false, nearest(step));
  ring.arbitration.handedOver = ring.term;
  consultArbiter(step);
}

export function hearCanvass(step: RingStep, from: string, message: Canvass): void {
  const { ring, self, timing } = step;
  const { attempt, term, position } = message;
  const own = ledgerPositionOf(ring);
  const isForeign = own.lineage !== 0 && own.lineage !== position.lineage;
  const isFit = message.rule === String(ring.rule) && !isAhead(own, position);
  const isVote =
    isFit && term > ring.term && (!isForeign || isStranded(step) || !isLeased(ring.rule));
  if (isVote) {
    if (isForeign) defect(step, from);
    if (from !== self) becomeOrphan(step, timing.silenceMs);
    ring.term = term;
    persist(ring);
  } else if (ring.lead !== undefined) announceTo(step, [from]);
  else if (isFit && from !== self && ring.coordinator === undefined) giveWay(step, from, message);
  sendStatus(step, from, attempt, isVote);
}

export function hearStatus(step: RingStep, from: string, status: RingStatus): void {
  const { ring, roster } = step;
  const { election } = ring;
  ring.highestTerm = Math.max(ring.highestTerm, status.term);
  if (election === undefined || status.attempt !== ring.attempts) return;
  if (!election.pending.delete(from)) return;
  election.answers.set(from, status);
  const { coordinator } = status;
  if (ring.ledger === undefined && status.position.lineage !== 0 && coordinator === "") {
    ring.awaited = [];
  }
  // A coordinator answers with its announcement.
  const isNews = !election.asked.has(coordinator) && roster.listens(coordinator);
  if (isNews && election.term === 0) ask(step, election, coordinator);
}

/** Goes on with the election, if its answers allow that. Returns what a vote has given. */
export function countAnswers(step: RingStep): Mandate | undefined {
  const { election, rule } = step.ring;
  if (election === undefined) return undefined;
  const mandate = rule === "arbiter" ? undefined : tally(step, election);
  if (mandate !== undefined && election.term !== 0) return mandate;
  if (mandate !== undefined) canvass(step, nextTerm(step), election.isWide, election.asked);
  else if (election.pending.size === 0) fail(step);
  return undefined;
}

export function askAgain(step: RingStep, name: string): void {
  const { election } = step.ring;
  if (election !== undefined) ask(step, election, name);
}

/** A member has come or gone, or was dismissed: the next attempt may succeed. */
export function reconsider(step: RingStep): void {
  const { ring, now } = step;
  if (ring.coordinator !== undefined || ring.election !== undefined || ring.isDormant) return;
  // A node that has just voted or handed over waits for the outcome.
  if (ring.campaignAt - now <= step.timing.silenceMs) return;
  ring.campaignAt = later(now, staggerOf(step));
}

function canvass(step: RingStep, term: number, isWide: boolean, names: Iterable<string>): void {
  const { ring, now, timing } = step;
  const election: Election = {
    term,
    isWide,
    asked: new Set(),
    pending: new Set(),
    answers: new Map(),
  };
  ring.election = election;
  ring.attempts++;
  ring.campaignAt = later(now, Math.min((ring.failures + 2) * timing.beatMs, timing.leaseMs / 2));
  for (const name of new Set([step.self, ...names])) ask(step, election, name);
}

function ask(step: RingStep, election: Election, name: string): void {
  const { ring, roster } = step;
  election.asked.add(name);
  if (name !== step.self && !roster.listens(name)) return;
  // One that has refused is asked, in case it is back, but not waited for twice.
  const isAwaited = election.term === 0 || !(roster.isGone(name) || roster.of9fb040c.has(name));
  if (isAwaited) election.pending.add(name);
  const question = {
    attempt: ring.attempts,
    rule: String(ring.rule),
    position: ledgerPositionOf(ring),
  };
  sendTo(step, name, { type: "canvass", term: election.term, ...question });
}

function nearest({ ring, roster, rng }: RingStep): string[] {
  if (ring.ledger !== undefined) {
    return viewsOf(ring.ledger).flatMap((view) => view.map(({ name }) => name));
  }
  const hinted = roster.hintOf(ring.name)?.coordinator;
  if (hinted !== undefined && roster.listens(hinted)) return [hinted];
  const others = roster.listeners.filter((name) => !roster.of9fb040c.has(name));
  const draw = (): string[] => others.splice(rng.below(others.length), 1);
  return Array.from({ length: Math.min(GUIDES, others.length) }, draw).flat();
}

function nextTerm({ ring }: RingStep): number {
  return Math.max(ring.term, ring.highestTerm) + 1;
}

function fail(step: RingStep): void {
  const { ring, now, timing } = step;
  const pauseMs = timing.turnMs * ((1 << Math.min(ring.failures++, 10)) - 1);
  const longestMs = ring.rule === "arbiter" ? timing.beatMs : timing.leaseMs / 3;
  const { election } = ring;
  // An arbiter knows nothing of the same ring under another policy.
  const isNew = ring.rule === "arbiter" && ring.ledger === undefined && election?.isWide === true;
  if (isNew && !mayRunOtherwise(step, election)) consultArbiter(step);
  ring.unanswered = election?.pending ?? new Set();
  ring.election = undefined;
  ring.campaignAt = later(now, Math.min(pauseMs, longestMs) + staggerOf(step));
  step.tell({ type: "ringChanged" });
}

/** One candidate is enough. It may be one that cannot win, so each node stands at times, the later ones in line more seldom. */
function giveWay(step: RingStep, from: string, { position }: Canvass): void {
  const { ring, now, timing } = step;
  const isBetter = isAhead(position, ledgerPositionOf(ring));
  if (isBetter && ring.ledger === undefined && ring.awaited === undefined) {
    ring.awaited = [];
    step.tell({ type: "ringChanged" });
  }
  if (ring.election !== undefined && !isBetter && from > step.self) return;
  // Those without a ledger that only look for the coordinator say nothing about a founding.
  if (position.lineage === 0 && ring.failures === 0) return;
  if (now >= later(ring.campaignedAt, (rankOf(step) + 1) * timing.leaseMs)) return;
  const waitMs = isStranded(step)
    ? timing.leaseMs
    : position.lineage === 0
      ? timing.turnMs
      : timing.beatMs;
  if (ring.election !== undefined) ring.failures++;
  ring.election = undefined;
  ring.campaignAt = later(now, waitMs + staggerOf(step));
}
