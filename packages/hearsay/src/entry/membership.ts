/**
 * `hearsay/membership`: the members of a cluster, by SWIM with Lifeguard, as a pure machine.
 * @module
 */

/** @tier stable */
export { explainInWords } from "../protocols/membership/swim/index.ts";
export type {
  ApplicationVersions,
  Candidate,
  ConflictEvent,
  Explanation,
  HistoryEntry,
  MemberEvent,
  MembershipEvent,
  MembershipHooks,
  MemberState,
  MemberView,
  ProbedEvent,
  Reason,
  UdpBlockedEvent,
  UdpRestoredEvent,
} from "../protocols/membership/swim/index.ts";

/** @tier building-block */
export {
  decodeTags,
  encodeTags,
  Membership,
  MEMBERSHIP_PRESETS,
  resolveMembershipConfig,
  suspicionTimeout,
} from "../protocols/membership/swim/index.ts";
export type {
  ClusterOptions,
  Conflict,
  FailedAddress,
  HealingOptions,
  Informant,
  JoinFailure,
  LifeguardOptions,
  LostMember,
  MembershipCommand,
  MembershipConfig,
  MembershipInit,
  MembershipNodeOptions,
  MembershipOptions,
  MembershipOutcome,
  MembershipPreset,
  PathTried,
  RunningSuspicion,
  SeedsWantedEvent,
  Tags,
} from "../protocols/membership/swim/index.ts";

/** @tier internal */
export {
  ACK,
  ALIVE,
  areSerfs,
  CAPABILITY_TAG,
  channelsIn,
  CLUSTER_TAG,
  clusterIn,
  DEAD,
  ERROR_REPLY,
  INDIRECT_PING,
  LATEST_PROTOCOL,
  MAX_ACK_PAYLOAD_BYTES,
  MAX_CLUSTER_BYTES,
  MAX_ERROR_BYTES,
  MAX_META_BYTES,
  MAX_META_RECEIVED_BYTES,
  MAX_NAME_BYTES,
  MAX_OWN_ACK_PAYLOAD_BYTES,
  MAX_PUSH_PULL_NODES,
  MAX_STREAM_STRUCT_BYTES,
  MAX_USER_STATE_BYTES,
  MEMBERSHIP_MESSAGES,
  MEMBERSHIP_STREAMS,
  NACK,
  NODE_STATE,
  ownVersions,
  PING,
  PUSH_NODE_STATE,
  PUSH_PULL_HEADER,
  pushPullScale,
  reasonWords,
  SUSPECT,
  VERSION_BYTES,
} from "../protocols/membership/swim/index.ts";
export type {
  Ack,
  Alive,
  Dead,
  ErrorReply,
  IndirectPing,
  MembershipMessage,
  Nack,
  Ping,
  PushNodeState,
  PushPullHeader,
  Suspect,
} from "../protocols/membership/swim/index.ts";
