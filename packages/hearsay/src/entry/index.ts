/**
 * The gossip toolkit. It tracks which instances are alive, broadcasts messages to them, and
 * replicates shared state.
 *
 * @example
 * ```ts
 * import { createNode } from "hearsay";
 *
 * const node = createNode();
 * node.on("join", ({ member }) => console.log(`${member.name} is here`));
 * await node.start();
 * ```
 * @primaryExport The API reference lists a name here if other subpaths also export it.
 * @module
 */
import { makeProcessNode, sharedProcessNode } from "../node/platform/process-nodes.ts";
import type { Tenant } from "../core/kernel/index.ts";
import type { HearsayNode } from "../node/node.ts";
import type { NodeOptions } from "../node/options/node-options.ts";

export type { ChannelListener } from "../cluster/channels/api/listener-calls.ts";
export { ReliableChannel } from "../cluster/channels/api/reliable-channel.ts";
export { diagnose, FINDING_CODES } from "../cluster/diagnosis/api/index.ts";
export type {
  DiagnoseOptions,
  Finding,
  FindingCode,
  NodeReport,
  Observations,
  ReportedHalt,
} from "../cluster/diagnosis/api/index.ts";
export { Presence } from "../cluster/presence/api/presence.ts";
export type { PresenceDiff, Present, Tracked } from "../cluster/presence/api/presence.ts";
export { RequestError } from "../cluster/requests/api/request-error.ts";
export type { RequestsConfig } from "../cluster/requests/protocol/index.ts";
export type { NeighbourView, OverlayView } from "../cluster/topics/api/broadcast-tenants.ts";
export type { TopicsOptions } from "../cluster/topics/api/delivery-options.ts";
export type { RingOptions } from "../coordination/agreement/api/ring-options.ts";
export type { OnceOptions } from "../coordination/agreement/api/ticks.ts";
export type {
  ClusterJob,
  ClusterLock,
  ClusterRing,
  ClusterWork,
} from "../coordination/locks/api/cluster-work.ts";
export type { JobFailure } from "../coordination/locks/api/job-failures.ts";
export type { HeldLock, LockOptions } from "../coordination/locks/api/locks.ts";
export { SingleJob } from "../coordination/locks/api/single-job.ts";
export type { JobView } from "../coordination/locks/api/single-job.ts";
export type {
  SingleFunction,
  SingleOptions,
  SingleRun,
} from "../coordination/locks/api/single-options.ts";
export type { RingHalt, RingView } from "../coordination/rings/api/ring-view.ts";
export { Ring } from "../coordination/rings/api/ring.ts";
export type { KeyMove, RingChange } from "../coordination/rings/api/ring-change.ts";
export type { ListedOwner, OwnersOptions } from "../cluster/ownership/index.ts";
export type { KeyInput, KeyView } from "../core/codec/index.ts";
export { HearsayError } from "../core/kernel/index.ts";
export type {
  AbortOptions,
  AbortSignalLike,
  Arbiter,
  ArbiterRecord,
  ChangedKey,
  Database,
  DatabaseChanges,
  DatabaseRow,
  DatabaseServices,
  Discovery,
  DiscoveryQuery,
  ErrorCode,
  RowAnswer,
  RowKey,
  RowStore,
  RowWrite,
  SnapshotStore,
  TickClaim,
  WriteOutcome,
} from "../core/kernel/index.ts";
export { Aggregate } from "../gossip/aggregation/api/aggregate.ts";
export type { AggregatesOptions } from "../gossip/aggregation/api/aggregates-options.ts";
export type { AggregateOptions, AggregateValue } from "../gossip/aggregation/api/aggregates.ts";
export type {
  Aggregated,
  AggregateResult,
  SketchData,
} from "../gossip/aggregation/protocol/index.ts";
export type { ReadyBy, ReadyEvent } from "../gossip/bootstrap/api/readiness.ts";
export type { JoinResult } from "../gossip/bootstrap/api/seeds.ts";
export type {
  DetectionOptions,
  Judgement,
  JudgementEvent,
  PhiConfig,
} from "../gossip/detection/index.ts";
export { ReplicatedCounter } from "../gossip/maps/api/counter.ts";
export type { CounterChange } from "../gossip/maps/api/counter.ts";
export type { MapsOptions } from "../gossip/maps/api/map-options.ts";
export { ReplicatedMap } from "../gossip/maps/api/map.ts";
export type { MapChange, MergeValues } from "../gossip/maps/api/map.ts";
export type { MapOptions } from "../gossip/maps/api/open-options.ts";
export { ReplicatedSet } from "../gossip/maps/api/set.ts";
export type { SetChange } from "../gossip/maps/api/set.ts";
export type { MapView } from "../gossip/maps/api/shared-value.ts";
export type {
  ClearOptions,
  CloseOptions,
  KeyOptions,
  ReadOptions,
  SetOptions,
  UpdateOptions,
  WriteOptions,
  WriteResult,
} from "../gossip/maps/api/write-options.ts";
export type { KindLabel } from "../gossip/maps/protocol/index.ts";
export type { MessageEvent } from "../gossip/messaging/index.ts";
export type { Skipped } from "../gossip/ordering/index.ts";
export type { NeighbourEvent } from "../gossip/overlay/index.ts";
export { NodeState } from "../gossip/scuttlebutt/api/node-state.ts";
export type {
  StateChange,
  StateSetOptions,
  StateView,
  StateWatchOptions,
} from "../gossip/scuttlebutt/api/node-state.ts";
export type { StateOptions } from "../gossip/scuttlebutt/api/state-options.ts";
export type { DeltaOrder, StateLoss } from "../gossip/scuttlebutt/protocol/index.ts";
export type { SerfQueryOptions } from "../gossip/serf/api/call-options.ts";
export { NodeSerf } from "../gossip/serf/api/node-serf.ts";
export type { SerfNotice, SerfQuestion, SerfUserEvent } from "../gossip/serf/api/node-serf.ts";
export { SerfKeys } from "../gossip/serf/api/serf-keys.ts";
export type { ClusterKeys, KeyChanges } from "../gossip/serf/api/serf-keys.ts";
export type { SerfOptions } from "../gossip/serf/api/serf-options.ts";
export { SerfAnswer, SerfQuery } from "../gossip/serf/api/serf-query.ts";
export type {
  Coordinate,
  Distance,
  PatternMatcher,
  QueryFilter,
} from "../gossip/serf/protocol/index.ts";
export { explainInWords } from "../gossip/swim/index.ts";
export type {
  ApplicationVersions,
  Candidate,
  ConflictEvent,
  DegradedMember,
  DegradedReason,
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
export type { NodeSubscribeOptions } from "../gossip/topic/api/open-topics.ts";
export type { Delivery, TopicOptions } from "../gossip/topic/api/topic-options.ts";
export { Topic } from "../gossip/topic/api/topic.ts";
export type {
  MissedMessages,
  SubscribeOptions,
  TopicMessage,
  TopicView,
} from "../gossip/topic/api/topic.ts";
export type { HearsayEvent, TenantEvent } from "../node/events/node-events.ts";
export type { NodeKeys } from "../node/methods/node-keys.ts";
export type { HearsayStats } from "../node/methods/node-stats.ts";
export { HearsayNode } from "../node/node.ts";
export type { PingResult, SendOptions } from "../node/node.ts";
export type { MetadataCodec } from "../node/options/metadata.ts";
export type { NodeOptions } from "../node/options/node-options.ts";
export { bytesEncoding, jsonEncoding, textEncoding } from "../runtime/encoding/topic-encoding.ts";
export type { TopicEncoding } from "../runtime/encoding/topic-encoding.ts";
export type { EventBuffer } from "../runtime/events/emitter.ts";
export type { SubscriptionOptions } from "../runtime/events/subscriptions.ts";
export type { TroubleEvent } from "../runtime/events/troubles.ts";
export type { Logger } from "../runtime/host/clock.ts";
export type { DiscoveryOption } from "../runtime/options/discovery-options.ts";
export type { EncryptionOptions } from "../runtime/options/encryption-options.ts";
export type { RingPolicy } from "../runtime/options/policy-option.ts";
export type { ReadyOptions } from "../runtime/options/ready-options.ts";
export type {
  ReceivedRequest,
  RequestHandler,
  RequestOptions,
} from "../runtime/options/request-options.ts";
export type { TenantContext } from "../runtime/options/tenant-context.ts";
export type { Tracing } from "../runtime/options/tracing.ts";
export { defineMap, defineRequest, defineTopic } from "../runtime/schemas/definitions.ts";
export type {
  RequestDefinition,
  RequestSchemas,
  ValueDefinition,
  Written,
} from "../runtime/schemas/definitions.ts";
export type { Schema } from "../runtime/schemas/schema.ts";
export type { Capacity } from "../runtime/subsystem/capacity.ts";

/**
 * Creates a node that communicates over UDP and TCP. Without a `name`, the node chooses its own
 * name and address, and discovers the other instances of your program; see docs/discovery.md. The
 * options are validated immediately, but no socket opens before `start`.
 * @throws HearsayError `ERR_OPTION`, `ERR_KEY`, `ERR_ADDRESS` or `ERR_META_TOO_LARGE`
 */
export function createNode<
  Metadata = unknown,
  const Tenants extends readonly Tenant[] = readonly Tenant[],
>(options: Partial<NodeOptions<Metadata, Tenants>> = {}): HearsayNode<Metadata, Tenants> {
  return makeProcessNode(options) as HearsayNode<Metadata, Tenants>;
}

/**
 * Returns the default node of this process, which adapters use unless you pass them a node. It is
 * the first node that your program created with `discovery` or a `database`. If there is no such
 * node, `sharedNode` creates and starts the shared node. When the process receives a signal that
 * your program handles, only the shared node hands over its work and keeps serving until the
 * process exits; see docs/advanced/shutdown.md.
 * @param options The options of the new node, as for `createNode`. Pass them before you create any
 * adapter.
 * @throws HearsayError as `createNode` does; `ERR_STATE` if the node already exists with other
 * options
 */
export function sharedNode(options?: Partial<NodeOptions>): HearsayNode {
  return sharedProcessNode(options);
}
