/**
 * Agreement decides which node may act: leader election, views, leases, and grants of jobs, locks
 * and ticks, as one pure machine.
 *
 *     agreement, ring-inputs                    the protocol of a node, and the inputs of one ring
 *     ledger, quorums, ring-state               what is agreed, who decides, and what a node keeps
 *     candidate, tally, leadership               elections
 *     roll-call, instance-list                  when a ring may be bootstrapped or recovered
 *     status-messages, notices                  how the other members learn of a leader
 *     leader, next-view, next-grants       changes of the ledger
 *     try-claims, standby-voters                what only locks need
 *     checkpoints                               how records leave it
 *     voter-state, kept-ledgers                 what a disk keeps
 *     stored-ledgers, later-ledger              when a disk counts after a restart
 *     leases, follower, own-claims              who may act now
 *     read-lease                                when a leader may answer reads from memory
 *     tick-memory, recorded-ticks               what a ring inherits from its predecessor
 *     tick-rows                                 when a tick in a database also needs the ring
 *     arbitration, record-watch                 a store outside the cluster in place of quorums
 *
 * @module
 */
export { AgreementProtocol } from "./agreement.ts";
export { isLedgerFull } from "./limits.ts";
export type {
  AgreementCommand,
  AgreementEvent,
  ClaimEnd,
  CommittedRecords,
  RingCommand,
} from "./events.ts";
export type { Checkpoints, LedgerRecord, ViewMember } from "./consensus/ledger.ts";
export { MAP_RING_PREFIX } from "./consensus/ledger.ts";
export { MAX_CLAIM_KEY_BYTES, MAX_CLAIMS } from "./limits.ts";
export { minMembers } from "./consensus/quorums.ts";
export type { QuorumRule } from "./consensus/quorums.ts";
export type { RingState } from "./ring-state.ts";
export { listed, oldMembersHalt } from "./grants/halt.ts";
export type { Halt } from "./grants/halt.ts";
export { needsNoStandby } from "./consensus/standby-voters.ts";
export { TICK_MEMORY_FACTOR } from "./grants/tick-memory.ts";
export { isRowRecorded, tickRouteOf } from "./grants/tick-rows.ts";
export type { TickRoute } from "./grants/tick-rows.ts";
export { READ_BEATS, timingOf } from "./timing.ts";
export type { AgreementTiming } from "./timing.ts";
export { needsOtherVoters, storedRingName, storedRingOf } from "./consensus/voter-state.ts";
