/**
 * `hearsay/membership`: cluster membership using SWIM with Lifeguard, as a pure state machine.
 * @module
 */

/** @tier stable */
export { explainInWords } from "../gossip/swim/index.ts";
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
} from "../gossip/swim/index.ts";

/** @tier building-block */
export {
  decodeTags,
  encodeTags,
  Membership,
  MEMBERSHIP_PRESETS,
  resolveMembershipConfig,
  suspicionTimeout,
} from "../gossip/swim/index.ts";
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
} from "../gossip/swim/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  ACK,
  /** @deprecated Internal. */
  ALIVE,
  /** @deprecated Internal. */
  areSerfs,
  /** @deprecated Internal. */
  CAPABILITY_TAG,
  /** @deprecated Internal. */
  channelsIn,
  /** @deprecated Internal. */
  CLUSTER_TAG,
  /** @deprecated Internal. */
  clusterIn,
  /** @deprecated Internal. */
  DEAD,
  /** @deprecated Internal. */
  ERROR_REPLY,
  /** @deprecated Internal. */
  INDIRECT_PING,
  /** @deprecated Internal. */
  LATEST_PROTOCOL,
  /** @deprecated Internal. */
  MAX_ACK_PAYLOAD_BYTES,
  /** @deprecated Internal. */
  MAX_CLUSTER_BYTES,
  /** @deprecated Internal. */
  MAX_ERROR_BYTES,
  /** @deprecated Internal. */
  MAX_META_BYTES,
  /** @deprecated Internal. */
  MAX_META_RECEIVED_BYTES,
  /** @deprecated Internal. */
  MAX_NAME_BYTES,
  /** @deprecated Internal. */
  MAX_OWN_ACK_PAYLOAD_BYTES,
  /** @deprecated Internal. */
  MAX_PUSH_PULL_NODES,
  /** @deprecated Internal. */
  MAX_STREAM_STRUCT_BYTES,
  /** @deprecated Internal. */
  MAX_USER_STATE_BYTES,
  /** @deprecated Internal. */
  MEMBERSHIP_MESSAGES,
  /** @deprecated Internal. */
  MEMBERSHIP_STREAMS,
  /** @deprecated Internal. */
  NACK,
  /** @deprecated Internal. */
  NODE_STATE,
  /** @deprecated Internal. */
  ownVersions,
  /** @deprecated Internal. */
  PING,
  /** @deprecated Internal. */
  PUSH_NODE_STATE,
  /** @deprecated Internal. */
  PUSH_PULL_HEADER,
  /** @deprecated Internal. */
  pushPullScale,
  /** @deprecated Internal. */
  reasonWords,
  /** @deprecated Internal. */
  SUSPECT,
  /** @deprecated Internal. */
  VERSION_BYTES,
} from "../gossip/swim/index.ts";
export type {
  /** @deprecated Internal. */
  Ack,
  /** @deprecated Internal. */
  Alive,
  /** @deprecated Internal. */
  Dead,
  /** @deprecated Internal. */
  ErrorReply,
  /** @deprecated Internal. */
  IndirectPing,
  /** @deprecated Internal. */
  MembershipMessage,
  /** @deprecated Internal. */
  Nack,
  /** @deprecated Internal. */
  Ping,
  /** @deprecated Internal. */
  PushNodeState,
  /** @deprecated Internal. */
  PushPullHeader,
  /** @deprecated Internal. */
  Suspect,
} from "../gossip/swim/index.ts";
