/**
 * How a candidate becomes the coordinator, and how the coordinator publishes a ledger.
 * @module
 */
import { later, NEVER } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import { CHECKPOINTS_KEY, lacksStore } from "./checkpoints.ts";
import { takeChange } from "./follower.ts";
import { emptyLedger, snapshotOf } from "./ledger.ts";
import type { LedgerChange, ViewMember } from "./ledger.ts";
import { isLeased } from "./quorums.ts";
import { drawId, drawTimed, ledgerPositionOf, sendTo } from "./ring-state.ts";
import type { Election, Lead, RingStep } from "./ring-state.ts";
import { announceTo } from "./statements.ts";
import { backersOf } from "./tally.ts";
import type { Mandate } from "./tally.ts";

/** What a publication changes. */
export type Amendment = Omit<LedgerChange, "position" | "baseId" | "prior">;

interface Inheritance {
  /** When all leases of earlier terms have ended. */
  readonly leasesEndAt: Instant;
  /** A view that no quorum of the one before has decided. */
  readonly members?: readonly ViewMember[];
}

/** Voters that an announcement names. */
const MAX_WITNESSES = 5;

/** With an arbiter there is only one history. */
const ARBITRATED_LINEAGE = 1;

export function winElection(step: RingStep, election: Election, mandate: Mandate): void {
  const { ring, now, timing } = step;
  const backers = [...backersOf(step, election)];
  const leasesMs = backers.reduce((most, [, status]) => Math.max(most, status.leasesMs), 0);
  if (mandate.type === "elected") return takeOffice(step, { leasesEndAt: later(now, leasesMs) });
  const before = ring.ledger?.members ?? [];
  // A process that has given up its ledger votes with a new seat.
  const seats = new Map(backers.map(([, { run, seat }]) => [run, seat]));
  const stayers = before.map((member) => {
    return {
      ...member,
      seat: seats.get(member.run) ?? member.seat,
      isVoter: seats.has(member.run),
    };
  });
  const hasStayers = stayers.some(({ isVoter }) => isVoter);
  const newcomers = backers
    .filter(
      ([name, { wish }]) =>
        wish.isEligible || (name === step.self && !hasStayers && before.length > 0),
    )
    .filter(([, { run }]) => before.every((member) => member.run !== run))
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { seat, run, wish }]) => {
      const settledWeight = before.length === 0 ? wish.weight : 0;
      return { name, seat, run, weight: wish.weight, settledWeight, isVoter: true };
    });
  if (mandate.type === "recovered" && mandate.lost.length > 0) {
    const cause = mandate.isByOperator ? "dismissed" : "restarted";
    step.tell({ type: "ringMemoryLost", cause, names: mandate.lost });
  }
  // Voters that have forgotten cannot say what they have granted. They did so before this node lost its coordinator, or soon after.
  const leasesEndAt = mandate.type === "recovered" ? later(now, timing.graceMs) : now;
  takeOffice(step, { leasesEndAt, members: [...stayers, ...newcomers] });
}

/** Its first publication changes nothing that a quorum must decide: only a commit in this term shows that the ledger is the latest. */
export function takeOffice(step: RingStep, { leasesEndAt, members }: Inheritance): void {
  const { ring, roster, now } = step;
  ring.election = undefined;
  ring.campaignAt = NEVER;
  ring.lead = newLead(now, leasesEndAt, ring.floor, isLeased(ring.rule));
  const ledger = ring.ledger ?? emptyLedger();
  if (ring.ledger === undefined) for (const tick of ring.ticks) ledger.grants.set(tick.key, tick);
  roster.of9fb040c.add(ledger.elders);
  const elders = roster.of9fb040c.names;
  if (members === undefined) {
    const { lastToken, prior } = ledger;
    const none = { members: [], removed: [], grants: [], released: [], records: [] };
    publish(step, ring.lead, { ...none, lastToken, elders }, prior);
  } else {
    const founded = ring.rule === "arbiter" ? ARBITRATED_LINEAGE : drawTimed(step);
    const { lineage, version } = ledger.position;
    const next = { term: ring.term, version: version + 1, id: drawId(step.rng) };
    const position = { lineage: lineage === 0 ? founded : lineage, ...next };
    // Perhaps no node has what has left the ledger, and none could ever be admitted.
    if (lacksStore(ledger, ring.told)) ledger.records.delete(CHECKPOINTS_KEY);
    takeChange(step, { ...snapshotOf(ledger), position, members, prior: members, elders });
  }
  ring.lead.witnesses = witnessesOf(step);
  announceTo(step, [step.self, ...roster.listeners]);
}

export function publish(
  step: RingStep,
  lead: Lead,
  amendment: Amendment,
  prior?: readonly ViewMember[],
): void {
  const { ring } = step;
  const { lineage, version, id: baseId } = ledgerPositionOf(ring);
  const position = { lineage, term: ring.term, version: version + 1, id: drawId(step.rng) };
  const change = { ...amendment, position, baseId, prior };
  takeChange(step, change);
  lead.isPriorTold = false;
  if (lead.committedVersion === 0) lead.opening = change;
  for (const name of lead.followers.keys()) sendTo(step, name, { type: "publish", change });
}

/** Only a ring with quorums must not be founded twice. */
export function witnessesOf({ ring: { rule, ledger } }: RingStep): string[] {
  if (rule === "all" || rule === "arbiter" || ledger === undefined) return [];
  const voters = ledger.members.filter(({ isVoter }) => isVoter);
  return voters.slice(0, MAX_WITNESSES).map(({ name }) => name);
}

function newLead(now: Instant, inheritedEndAt: Instant, floor: number, hasBeats: boolean): Lead {
  return {
    electedAt: now,
    followers: new Map(),
    closed: new Set(),
    opening: undefined,
    committedVersion: 0,
    isDue: true,
    isPriorTold: false,
    reviewAt: now,
    witnesses: [],
    floor,
    strangersFloor: 0,
    reweighedIn: new Map(),
    ticksEndAt: new Map(),
    writes: [],
    writing: [],
    checkpoint: { series: "", number: 0, covered: undefined, dueAt: now },
    round: 0,
    confirmedRound: 0,
    leasedRound: 0,
    beats: 0,
    unconfirmedBeats: 0,
    beatAt: hasBeats ? now : NEVER,
    hurryAt: NEVER,
    lastCall: undefined,
    admitsAt: -Infinity as Instant,
    inheritedEndAt,
    leasesEndAt: new Map(),
  };
}
