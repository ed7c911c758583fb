/**
 * SWIM membership on memberlist's wire format.
 * @module
 */
export { MEMBERSHIP_PRESETS, resolveMembershipConfig } from "./config.ts";
export type {
  ClusterOptions,
  HealingOptions,
  LifeguardOptions,
  MembershipConfig,
  MembershipOptions,
  MembershipPreset,
  MembershipNodeOptions,
} from "./config.ts";
export type {
  ConflictEvent,
  FailedAddress,
  MemberEvent,
  MembershipCommand,
  MembershipEvent,
  MembershipOutcome,
  ProbedEvent,
  SeedsWantedEvent,
} from "./events.ts";
export { isSilence } from "./events.ts";
export type { DegradedMember } from "./degradation/declarations.ts";
export type { Explanation, RunningSuspicion } from "./explanation.ts";
export type { Candidate, MembershipHooks } from "./hooks.ts";
export { StateWriter, StreamMessageReader } from "./exchange/state-stream.ts";
export { pushPullScale, suspicionTimeout } from "./formulas.ts";
export type { HistoryEntry } from "./members/history.ts";
export type { LostMember } from "./members/lost-members.ts";
export type { MemberState, MemberView } from "./members/member.ts";
export { Membership } from "./membership.ts";
export type { MembershipInit } from "./membership.ts";
export type { Informant, Reason } from "./reasons.ts";
export {
  CAPABILITY_TAG,
  channelsIn,
  movedChannelsIn,
  CLUSTER_TAG,
  clusterIn,
  namesTwoClusters,
  decodeTags,
  drainStateIn,
  encodeTags,
  MAX_CLUSTER_BYTES,
} from "./tags.ts";
export type { DegradedReason, Tags } from "./tags.ts";
export type { Conflict } from "./claims/claims.ts";
export type { PathTried } from "./probing/path-trials.ts";
export type { UdpBlockedEvent, UdpRestoredEvent } from "./probing/udp-watch.ts";
export { areSerfs, LATEST_PROTOCOL, ownVersions } from "./versions.ts";
export type { ApplicationVersions } from "./versions.ts";
export { explainInWords, reasonText } from "./explanation.ts";
export * from "./wire.ts";
export { MAX_NAME_BYTES } from "../../core/kernel/index.ts";
