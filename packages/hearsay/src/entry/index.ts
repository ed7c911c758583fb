/**
 * The gossip toolkit: which instances are alive, messages to all of them, and shared state.
 *
 * @example
 * ```ts
 * import { createNode } from "hearsay";
 *
 * const node = createNode();
 * node.on("join", ({ member }) => console.log(`${member.name} is here`));
 * await node.start();
 * ```
 * @primaryExport The reference shows here what other subpaths export, too.
 * @module
 */
import { makeProcessNode, sharedProcessNode } from "../platform/process-nodes.ts";
import type { HearsayNode, NodeOptions } from "../api/index.ts";

/** @tier stable */
export { quantileOf } from "../protocols/state/aggregation/index.ts";
export type {
  Aggregated,
  AggregateResult,
  SketchData,
} from "../protocols/state/aggregation/index.ts";
export type {
  DetectionEvent,
  DetectionOptions,
  Judgement,
  JudgementEvent,
  PhiConfig,
} from "../protocols/membership/detection/index.ts";
export type { KeyInput, KeyView } from "../core/codec/index.ts";
export { diagnose, FINDING_CODES } from "../protocols/membership/diagnosis/index.ts";
export type {
  DiagnoseOptions,
  Finding,
  FindingCode,
  NodeReport,
  Observations,
  Capacity,
  ReportedHalt,
} from "../protocols/membership/diagnosis/index.ts";
export { HearsayError } from "../core/kernel/index.ts";
export type { AbortOptions, AbortSignalLike, Address, ErrorCode } from "../core/kernel/index.ts";
export type { Arbiter, ArbiterRecord, Discovery, DiscoveryQuery } from "../core/kernel/index.ts";
export type {
  Database,
  DatabaseRow,
  DatabaseServices,
  RowAnswer,
  ChangedKey,
  DatabaseChanges,
  RowKey,
  RowStore,
  RowWrite,
  TickClaim,
  WriteOutcome,
} from "../core/kernel/index.ts";
export { explainInWords } from "../protocols/membership/swim/index.ts";
export type {
  ApplicationVersions,
  Candidate,
  ConflictEvent,
  DegradedMember,
  DegradedReason,
  Explanation,
  HistoryEntry,
  MemberEvent,
  MemberState,
  MemberView,
  MembershipHooks,
  MembershipEvent,
  ProbedEvent,
  Reason,
  UdpBlockedEvent,
  UdpRestoredEvent,
} from "../protocols/membership/swim/index.ts";
export type { MessageEvent } from "../protocols/messages/messaging/index.ts";
export type { Skipped } from "../protocols/topics/broadcast/index.ts";
export type { NeighbourEvent } from "../protocols/topics/overlay/index.ts";
export type { KindLabel, SnapshotStore } from "../protocols/maps/replication/index.ts";
export type { RequestsConfig } from "../protocols/messages/requests/index.ts";
export type { Coordinate, Distance, PatternMatcher, QueryFilter } from "../protocols/serf/index.ts";
export type { DeltaOrder, StateLoss } from "../protocols/state/scuttlebutt/index.ts";
export {
  Aggregate,
  bytesEncoding,
  defineMap,
  defineRequest,
  defineTopic,
  HearsayNode,
  NodeSerf,
  NodeState,
  jsonEncoding,
  Presence,
  ReliableChannel,
  ReplicatedCounter,
  ReplicatedMap,
  ReplicatedSet,
  Ring,
  RequestError,
  SerfAnswer,
  SingleJob,
  SerfKeys,
  SerfQuery,
  textEncoding,
  Topic,
} from "../api/index.ts";
export type {
  AggregateOptions,
  AggregatesOptions,
  AggregateValue,
  EventBuffer,
  HearsayEvent,
  HearsayStats,
  JoinResult,
  KeyChanges,
  KeyMove,
  EncryptionOptions,
  Logger,
  ChannelListener,
  ClearOptions,
  CloseOptions,
  KeyOptions,
  ClusterKeys,
  CounterChange,
  MapChange,
  MapOptions,
  MapsOptions,
  MapView,
  MergeValues,
  MetadataCodec,
  NodeKeys,
  NodeOptions,
  PingResult,
  PresenceDiff,
  Present,
  Tracked,
  ReadyBy,
  ReadyOptions,
  ReadyEvent,
  RingChange,
  RingHalt,
  RingOptions,
  RingView,
  JobView,
  JobFailure,
  ClusterJob,
  ClusterLock,
  ClusterRing,
  ClusterWork,
  HeldLock,
  LockOptions,
  OnceOptions,
  ReceivedRequest,
  RequestHandler,
  RequestOptions,
  RingPolicy,
  SendOptions,
  SerfNotice,
  SerfOptions,
  SerfQueryOptions,
  SerfQuestion,
  SerfUserEvent,
  SingleFunction,
  SingleOptions,
  SingleRun,
  SetChange,
  Delivery,
  NeighbourView,
  OverlayView,
  TenantContext,
  TenantEvent,
  TopicEncoding,
  MissedMessages,
  SubscribeOptions,
  TopicMessage,
  TopicOptions,
  TopicsOptions,
  TopicView,
  TroubleEvent,
  SetOptions,
  DiscoveryOption,
  RequestDefinition,
  RequestSchemas,
  Schema,
  Tracing,
  ValueDefinition,
  Written,
  ReadOptions,
  UpdateOptions,
  WriteOptions,
  WriteResult,
  StateChange,
  StateOptions,
  StateSetOptions,
  StateView,
  StateWatchOptions,
} from "../api/index.ts";

/**
 * Creates a node that communicates over UDP and TCP. Without a `name`, the node chooses its own
 * name and address, and discovers the other instances of your program; see docs/discovery.md. The
 * options are validated immediately, but no socket opens before `start`.
 * @throws HearsayError `ERR_OPTION`, `ERR_KEY`, `ERR_ADDRESS` or `ERR_META_TOO_LARGE`
 */
export function createNode<Metadata = unknown>(
  options: Partial<NodeOptions<Metadata>> = {},
): HearsayNode<Metadata> {
  return makeProcessNode(options);
}

/**
 * Returns the default node of this process, which adapters use unless you pass them a node. It is
 * the first node that your program created with `discovery` or a `database`. If there is no such
 * node, `sharedNode` creates and starts the shared node. At a signal that your program handles,
 * only the shared node hands over its work and keeps serving until the process exits; see
 * docs/advanced/shutdown.md.
 * @param options of the new node, as for `createNode`; pass them before you create any adapter
 * @throws HearsayError as `createNode` does; `ERR_STATE` if the node already exists with other
 *   options
 */
export function sharedNode(options?: Partial<NodeOptions>): HearsayNode {
  return sharedProcessNode(options);
}
