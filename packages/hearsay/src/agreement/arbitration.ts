/**
 * An arbiter in place of quorums, as in Vertical Paxos (Lamport, Malkhi and Zhou, 2009).
 *
 *     election   a swap of the record, after it has not changed for a while
 *     leases     each round of beats is confirmed by a swap, so a coordinator without the arbiter grants none
 *     commits    need all seats that the record lists. A silent one is first struck from the record
 *
 * So each listed seat has all that is committed, and can go on alone. The arbiter sees one swap for each beat, whatever the number
 * of members, locks and ticks.
 * @module
 */
import { later } from "../kernel/index.ts";
import { callArbiter, readTenure } from "./arbiter-calls.ts";
import type { ArbiterAnswer } from "./events.ts";
import { confirmRound, isSilent } from "./leases.ts";
import { takeOffice } from "./office.ts";
import { drawTimed } from "./ring-state.ts";
import type { Lead, RingStep, Tenure } from "./ring-state.ts";
import { becomeOrphan } from "./roles.ts";

/** Tokens that one swap reserves. */
const RESERVED_TOKENS: number = 1 << 20;

export function hearArbiter(step: RingStep, { id, record, hasFailed }: ArbiterAnswer): void {
  const { ring, now, timing } = step;
  const { arbitration } = ring;
  const { call, tenure: before, seenAt } = arbitration;
  if (call === undefined || id !== arbitration.calls) return;
  arbitration.call = undefined;
  if (hasFailed) arbitration.pausedUntil = later(now, timing.beatMs / 2);
  if (hasFailed || (call.tenure !== undefined && record === undefined)) {
    arbitration.doubtful ??= call.tenure;
    return;
  }
  if (record?.version !== arbitration.version) arbitration.seenAt = now;
  arbitration.version = record?.version;
  arbitration.tenure = record && readTenure(record.value);
  const { lead } = ring;
  if (lead !== undefined) {
    const isOwn = arbitration.tenure?.run === ring.run && arbitration.tenure.term === ring.term;
    if (!isOwn) return becomeOrphan(step, timing.beatMs);
    // A swap that failed may still be on its way. Only one that succeeds makes it void.
    if (call.tenure === undefined) return renew(step, lead);
    arbitration.doubtful = undefined;
    confirmRound(step, lead, call.tenure.round);
  } else if (call.tenure === undefined) seize(step);
  else if (call.tenure.round === 0 && call.tenure.term > ring.term) {
    arbitration.doubtful = undefined;
    succeed(step, call.tenure, before, seenAt);
  }
}

/** As the coordinator: swaps the record if there is a new round, or if other seats belong into it. */
export function keepTenure(step: RingStep, lead: Lead): void {
  const { call, tenure, doubtful, pausedUntil } = step.ring.arbitration;
  if (call !== undefined || tenure === undefined || step.now < pausedUntil) return;
  if (doubtful !== undefined) return callArbiter(step, undefined);
  const seats = seatsInSync(step, lead);
  const isSame =
    seats.length === tenure.seats.length && seats.every((s) => tenure.seats.includes(s));
  if (tenure.round < lead.round || !isSame) renew(step, lead);
}

/** The seats whose answers a commit needs: all that the record lists, or may list by now. */
export function listedSeats({ ring: { arbitration } }: RingStep): Set<number> {
  const { tenure, call, doubtful } = arbitration;
  return new Set([tenure, call?.tenure, doubtful].flatMap((one) => one?.seats ?? []));
}

function renew(step: RingStep, lead: Lead): void {
  const { ring } = step;
  const { tenure, doubtful } = ring.arbitration;
  // After a swap in doubt, the seats stay: only two lists are remembered.
  const seats = doubtful?.seats ?? seatsInSync(step, lead);
  const lastToken = Math.max(ring.ledger?.lastToken ?? 0, lead.floor);
  const ceiling = Math.max(tenure?.ceiling ?? 0, lastToken + RESERVED_TOKENS);
  const own = { term: ring.term, coordinator: step.self, run: ring.run };
  callArbiter(step, { ...own, round: Math.max(1, lead.round), seats, ceiling });
}

function seatsInSync(step: RingStep, lead: Lead): number[] {
  const { ledger, isCommitted, seat: own, arbitration } = step.ring;
  if (ledger === undefined || (isCommitted && ledger.members.length === 0)) return [];
  const listed = new Set(arbitration.tenure?.seats);
  const inSync = ledger.members.filter((member) => {
    if (isSilent(step, lead, member)) return false;
    const version = lead.followers.get(member.name)?.version ?? 0;
    return listed.has(member.seat) || version >= Math.max(1, lead.committedVersion);
  });
  return [...new Set([own, ...inSync.map(({ seat }) => seat)])];
}

/** As a candidate that has read the record: takes it, if its coordinator has stopped renewing it. */
function seize(step: RingStep): void {
  const { ring, roster, now, timing } = step;
  const { tenure, seenAt, handedOver } = ring.arbitration;
  if (ring.coordinator !== undefined || (ring.ledger === undefined && !ring.told.isEligible))
    return;
  const seats = tenure?.seats ?? [];
  const isListed = seats.includes(ring.seat) && ring.ledger !== undefined;
  // A seat that may lack something waits until all leases have ended. Those that are listed have had their chance by then.
  const waitMs = isListed ? timing.silenceMs : Math.max(ring.graceMs, timing.graceMs);
  const isInvited = isListed && (tenure?.term === handedOver || tenure?.run === ring.run);
  if (seats.length > 0 && !isInvited && now < later(seenAt, waitMs)) return;
  const isGone = (seat: number): boolean => {
    const member = ring.ledger?.members.find((one) => one.seat === seat);
    if (member === undefined) return true;
    return roster.isGone(member.name) || (member.run === tenure?.run && !isInvited);
  };
  const others = seats.filter((seat) => seat !== ring.seat && !isGone(seat));
  const floor = Math.max(
    tenure?.ceiling ?? 0,
    ring.ledger?.lastToken ?? 0,
    ring.floor,
    drawTimed(step),
  );
  const term = Math.max(ring.term, ring.highestTerm, tenure?.term ?? 0) + 1;
  const own = { term, round: 0, coordinator: step.self, run: ring.run };
  // A seat that was not listed lists itself only in office: after a swap in doubt, it would take its old ledger for the latest.
  const next = isListed ? [ring.seat, ...others] : seats;
  callArbiter(step, { ...own, seats: next, ceiling: floor + RESERVED_TOKENS });
}

/** @param seenAt since when the record `before` was known */
function succeed(
  step: RingStep,
  tenure: Tenure,
  before: Tenure | undefined,
  seenAt: RingStep["now"],
): void {
  const { ring, now, timing } = step;
  const { lastBeat } = ring;
  const isListed = before?.seats.includes(ring.seat) === true && ring.ledger !== undefined;
  const hasHeardAll = lastBeat.term === before?.term && lastBeat.round >= before.round;
  const graceMs = Math.max(ring.graceMs, timing.graceMs);
  const leasesEndAt = hasHeardAll ? ring.leasesEndAt : later(seenAt, graceMs);
  becomeOrphan(step);
  ring.term = tenure.term;
  ring.floor = tenure.ceiling - RESERVED_TOKENS;
  if (isListed) return takeOffice(step, { leasesEndAt });
  if (before !== undefined && before.seats.length > 0) {
    step.tell({ type: "ringMemoryLost", cause: "restarted", names: [before.coordinator] });
  }
  // Greater tokens may have been given since. A tick stays, so that it does not run again.
  for (const { key, ttlMs } of ring.ledger?.grants.values() ?? [])
    if (ttlMs === 0) ring.ledger?.grants.delete(key);
  const { seat, run, told } = ring;
  const own = { name: step.self, seat, run, weight: told.weight, settledWeight: 0, isVoter: true };
  takeOffice(step, { leasesEndAt: now, members: [own] });
}
