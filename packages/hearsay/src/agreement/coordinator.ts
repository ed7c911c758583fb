/**
 * The coordinator of a ring: it hears its followers, publishes one change at a time, and commits it when a quorum has accepted it.
 * What comes meanwhile goes into the next change together.
 * @module
 */
import { assertNever, earlier, later, NEVER } from "../kernel/index.ts";
import { keepTenure, listedSeats } from "./arbitration.ts";
import { standAtOnce } from "./candidate.ts";
import { lacksStore, nextRecords } from "./checkpoints.ts";
import { awaitsHeir, dissolve } from "./dissolution.ts";
import { takeCommit } from "./follower.ts";
import { beat, countRound, hurry, isAnswering, isBacked } from "./leases.ts";
import { snapshotOf } from "./ledger.ts";
import type { Ledger } from "./ledger.ts";
import { nextGrants } from "./next-grants.ts";
import { followerOf, nextView } from "./next-view.ts";
import { publish, witnessesOf } from "./office.ts";
import { isLeased } from "./quorums.ts";
import { sendTo } from "./ring-state.ts";
import type { Follower, Lead, RingStep } from "./ring-state.ts";
import { becomeOrphan } from "./roles.ts";
import { announceTo, askStatus } from "./statements.ts";
import type { Accepted, Enrol, FollowerMessage, RingStatus, ToldClaim } from "./wire.ts";

export function hearFollower(
  step: RingStep,
  lead: Lead,
  from: string,
  message: FollowerMessage,
): void {
  if (message.type === "enrol") return enrolFollower(step, lead, from, message);
  const follower = lead.followers.get(from);
  if (follower === undefined) return;
  switch (message.type) {
    case "accepted":
      return hearAccepted(step, lead, follower, message);
    case "wish":
      follower.wish = message.wish;
      break;
    case "claim":
      queueClaim(step, follower, message.claim);
      break;
    case "release":
      follower.claims.delete(message.id);
      break;
    default:
      assertNever(message);
  }
  lead.isDue = true;
}

/** The answer of a member that does not follow this coordinator. */
export function hearOutsider(step: RingStep, lead: Lead, from: string, status: RingStatus): void {
  const { ring } = step;
  lead.isDue = true;
  if (status.rule !== String(ring.rule) || !status.wish.isEligible)
    lead.lastCall?.pending.delete(from);
  if (status.rule !== String(ring.rule)) {
    dropFollower(step, lead, from);
    if (ring.ledger?.members.some(({ name }) => name === from) === true) lead.closed.add(from);
  } else if (status.term <= ring.term) {
    if (status.attempt === 0 && status.coordinator === "") announceTo(step, [from]);
  } else if (status.coordinator !== "" && status.coordinator !== step.self) becomeOrphan(step);
  else if (lead.committedVersion > 0) standAtOnce(step);
  // Two that share a voter and do not hear each other would outbid each other without a pause.
  else becomeOrphan(step, step.timing.turnMs);
}

/** Its session has ended, so what it was sent may be lost. It must enrol again. */
export function dropFollower(step: RingStep, lead: Lead, name: string): void {
  lead.isDue = true;
  if (!lead.followers.delete(name)) return;
  lead.reviewAt = earlier(lead.reviewAt, later(step.now, step.timing.turnMs));
  step.relink(name);
}

/** Does all that the last input or the time allows. */
export function coordinate(step: RingStep, lead: Lead): void {
  const { ring } = step;
  const ledger = ring.ledger as Ledger;
  beat(step, lead);
  if (ring.lead !== lead) return;
  if (step.now >= lead.reviewAt) callMissing(step, lead, ledger);
  if (!ring.isCommitted) commit(step, lead, ledger);
  if (ring.isCommitted && lead.isDue) proceed(step, lead, ledger);
  if (ring.rule === "arbiter" && ring.lead === lead) keepTenure(step, lead);
}

function enrolFollower(step: RingStep, lead: Lead, name: string, enrol: Enrol): void {
  const { ring, now } = step;
  const { seat, run, wish, id, floor, stamp } = enrol;
  const ledger = ring.ledger as Ledger;
  const { version } = ledger.position;
  const follower: Follower = {
    name,
    seat,
    run,
    wish,
    version: id === ledger.position.id ? version : 0,
    round: 0,
    missedBeats: 0,
    latest: { stamp, at: now },
    offer: undefined,
    granted: undefined,
    claims: new Map(),
  };
  for (const claim of enrol.claims) queueClaim(step, follower, claim);
  lead.followers.set(name, follower);
  lead.lastCall?.pending.delete(name);
  lead.closed.delete(name);
  lead.floor = Math.max(lead.floor, floor);
  lead.strangersFloor = Math.max(lead.strangersFloor, enrol.strangersFloor);
  lead.isDue = true;
  step.relink(name);
  if (follower.version === 0) {
    const { opening } = lead;
    const isNext = opening?.baseId === id && opening.position.version === version;
    sendTo(step, name, { type: "publish", change: isNext ? opening : snapshotOf(ledger) });
  }
  if (ring.isCommitted) sendTo(step, name, { type: "commit", version, isPriorOnly: false });
  hurry(step, lead, follower);
}

function queueClaim({ now }: RingStep, { claims }: Follower, told: ToldClaim): void {
  const { id, key, ttlMs, replaces, rebalances, token, waitedMs } = told;
  claims.set(id, { id, key, ttlMs, replaces, rebalances, token, since: later(now, -waitedMs) });
}

function hearAccepted(step: RingStep, lead: Lead, follower: Follower, accepted: Accepted): void {
  const { version, round, stamp } = accepted;
  const isAwaited = lead.reweighedIn.size > 0 || !step.ring.told.isEligible;
  const wasSilent = !isAnswering(follower);
  if (wasSilent || (isAwaited && version > follower.version)) lead.isDue = true;
  follower.version = Math.max(follower.version, version);
  follower.round = Math.max(follower.round, Math.min(round, lead.round));
  follower.missedBeats = 0;
  follower.latest = { stamp, at: step.now };
  countRound(step, lead, follower.round);
  if (wasSilent) hurry(step, lead, follower);
}

function commit(step: RingStep, lead: Lead, ledger: Ledger): void {
  const { ring } = step;
  const { version } = ledger.position;
  const hasAccepted = (follower: Follower): boolean => follower.version >= version;
  // Its own answer shows that its disk has the ledger.
  if ((lead.followers.get(step.self)?.version ?? 0) < version) return;
  const isChosen =
    ring.rule === "arbiter"
      ? isWithAllListed(step, lead, hasAccepted)
      : isBacked(step, lead, hasAccepted);
  if (!isChosen) {
    // It may end before the new voters answer, and they could then never get the votes of the old ones.
    const isLeaving = ring.told.isClosing && !lead.isPriorTold && ring.rule !== "arbiter";
    if (!isLeaving || !isBacked(step, lead, hasAccepted, [ledger.prior ?? ledger.members])) return;
    lead.isPriorTold = true;
  } else {
    lead.committedVersion = version;
    lead.opening = undefined;
    lead.isDue = true;
    takeCommit(step);
    for (const id of lead.writing.splice(0)) step.tell({ type: "recorded", id, isCommitted: true });
  }
  const message = { type: "commit", version, isPriorOnly: !isChosen } as const;
  for (const name of lead.followers.keys()) if (name !== step.self) sendTo(step, name, message);
}

/** Its own lease shows that no seat outside the list has taken the record. */
function isWithAllListed(step: RingStep, lead: Lead, passes: (one: Follower) => boolean): boolean {
  if (step.ring.leaseUntil === undefined) return false;
  const missing = listedSeats(step);
  for (const follower of lead.followers.values())
    if (passes(follower)) missing.delete(follower.seat);
  return missing.size === 0;
}

/** The ledger is committed: sees off those that leave, and publishes the next change, if there is one. */
function proceed(step: RingStep, lead: Lead, ledger: Ledger): void {
  const { ring, roster, self } = step;
  if (ledger.members.length === 0) return dissolve(step, lead);
  lead.isDue = false;
  const runs = new Set(ledger.members.map(({ run }) => run));
  for (const { name, run, wish } of lead.followers.values()) {
    if (!wish.isClosing || runs.has(run) || name === self) continue;
    sendTo(step, name, { type: "farewell" });
    dropFollower(step, lead, name);
  }
  renewWitnesses(step, lead);
  const isUnfit = !ring.told.isEligible || lacksStore(ledger, ring.told);
  if (isUnfit && lead.writes.length === 0 && handOver(step, lead, ledger)) return;
  // A change that only a minority accepts would make their ledgers ahead of those that can be elected.
  if (isLeased(ring.rule) && ring.rule !== "arbiter" && !isBacked(step, lead, isAnswering)) {
    if (lead.beats > 1) return;
  }
  const view = nextView(step, lead, ledger);
  if (view.length > 0) lead.lastCall = undefined;
  else if (awaitsHeir(step, lead, ledger)) return;
  const before = new Set(ledger.members);
  const members = view.filter((member) => !before.has(member));
  for (const { run } of view) runs.delete(run);
  const { changes, lastToken } = nextGrants(step, lead, ledger, view);
  const elders = roster.of9fb040c.names;
  const writes = lead.writes.splice(0);
  const written = writes.flatMap((write) => write.records);
  const records = nextRecords(step, lead, ledger, view, written);
  const isSame = members.length + runs.size + changes.size + writes.length + records.length === 0;
  if (isSame && roster.of9fb040c.areListedIn(ledger)) return;
  for (const run of runs) lead.reweighedIn.delete(run);
  const grants = [...changes.values()].filter((grant) => grant !== undefined);
  const released = [...changes.keys()].filter((key) => changes.get(key) === undefined);
  lead.writing = writes.map(({ id }) => id);
  publish(step, lead, {
    members,
    removed: [...runs],
    grants,
    released,
    records,
    lastToken,
    elders,
  });
}

function renewWitnesses(step: RingStep, lead: Lead): void {
  const witnesses = witnessesOf(step);
  if (witnesses.join("\n") === lead.witnesses.join("\n")) return;
  lead.witnesses = witnesses;
  announceTo(
    step,
    step.roster.listeners.filter((name) => !lead.followers.has(name)),
  );
}

/** To the youngest member that has the ledger: a deployment replaces it last. */
function handOver(step: RingStep, lead: Lead, ledger: Ledger): boolean {
  const { members, position, grants } = ledger;
  // First it passes on what it has released: if it ended before its heir knew, a returned tick would count as run.
  if ([...grants.values()].some(({ run, isTaken }) => run === step.ring.run && !isTaken))
    return false;
  const listed = step.ring.rule === "arbiter" ? step.ring.arbitration.tenure?.seats : undefined;
  const heir = members.findLast((member) => {
    const follower = followerOf(lead, member);
    if (follower === undefined || listed?.includes(member.seat) === false) return false;
    if (step.ring.told.isEligible && lacksStore(ledger, follower.wish)) return false;
    return (
      member.name !== step.self && follower.wish.isEligible && follower.version >= position.version
    );
  });
  if (heir === undefined) return false;
  sendTo(step, heir.name, { type: "takeOver" });
  becomeOrphan(step, step.timing.beatMs);
  return true;
}

/** Asks members that have not enrolled whether they still have the ring open, and old ones whether they were upgraded. */
function callMissing(step: RingStep, lead: Lead, { members }: Ledger): void {
  const { roster, now, timing } = step;
  const absent = members.filter(({ name }) => !lead.followers.has(name) && !lead.closed.has(name));
  const names = [...absent.map(({ name }) => name), ...roster.of9fb040c.names].filter((name) =>
    roster.listens(name),
  );
  const isFirst = lead.reviewAt === lead.electedAt;
  lead.isDue = true;
  lead.reviewAt =
    names.length === 0 ? NEVER : later(now, isFirst ? timing.turnMs * 4 : 2 * timing.beatMs);
  for (const [run, endsAt] of lead.leasesEndAt) if (endsAt <= now) lead.leasesEndAt.delete(run);
  for (const name of lead.closed)
    if (members.every((one) => one.name !== name)) lead.closed.delete(name);
  if (isFirst) return;
  askStatus(step, names);
}
