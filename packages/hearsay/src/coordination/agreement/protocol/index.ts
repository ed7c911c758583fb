/**
 * The agreement protocol decides which node may act. It implements leader election, views, leases,
 * and the grants of jobs, locks and ticks as one pure state machine.
 *
 * The layers are listed from the top down. Each layer imports only the layers below it, and returns
 * its decisions to the layers above.
 *
 *     agreement, ring-inputs    the protocol of a node, and the inputs of one ring
 *     bundler                   one message for the heartbeats of several rings
 *     group/                    candidate, leader and follower, which connect the folders below;
 *                               start at `roles.ts`
 *     arbiter/                  a store outside the cluster that replaces quorums
 *     grants/                   leases, and the jobs, locks and ticks that depend on them
 *     recovery/                 when a ring may start, or continue without a quorum;
 *                               start at `recovery.ts`
 *     consensus/                the rules for votes, commits and checkpoints, and the vote file
 *     ring-state, leader-state  the state of a node and of a leader, and the owner of each part
 *     cluster-state             a node's knowledge of the cluster's members
 *     events, wire              the commands and events, and the messages
 *     replicated-state          the state that the members agree on
 *     quorums                   the quorum policies
 *
 * @module
 */
export { AgreementProtocol } from "./agreement.ts";
export { isStateFull } from "./limits.ts";
export type {
  AgreementCommand,
  AgreementEvent,
  ClaimEnd,
  CommittedRecords,
  RingCommand,
} from "./events.ts";
export type { Checkpoints, StateEpoch, ReplicatedRecord, ViewMember } from "./replicated-state.ts";
export { isPlaceholder, MAP_RING_PREFIX, ringKindOf } from "./replicated-state.ts";
export { MAX_CLAIM_KEY_BYTES, MAX_CLAIMS, MAX_TICKS } from "./limits.ts";
export { minMembers } from "./quorums.ts";
export type { QuorumRule } from "./quorums.ts";
export type { RingState } from "./ring-state.ts";
export { describePolicy, isReachable, listed } from "./grants/halt.ts";
export type { Halt } from "./grants/halt.ts";
export { hasWork } from "./grants/own-claims.ts";
export { needsNoStandby } from "./consensus/standby-voters.ts";
export { LASTING_TICK_MS, LASTING_TTL_MS, TICK_MEMORY_FACTOR } from "./grants/tick-retention.ts";
export { isRowRecorded, tickRouteOf } from "./arbiter/tick-rows.ts";
export type { TickRoute } from "./arbiter/tick-rows.ts";
export { READ_HEARTBEATS, timingOf } from "./timing.ts";
export {
  needsOtherVoters,
  storedRingName,
  storedRingOf,
  votesObsoleteAtMs,
  withSuccessors,
} from "./consensus/vote-file.ts";
