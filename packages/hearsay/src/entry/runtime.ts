/**
 * `hearsay/runtime`: runs a node with your own transport, clock and source of randomness.
 * @module
 */

/** @tier stable */
import "../cluster/requests/api/protocol-table.ts";
import "../gossip/node/api/protocol-table.ts";
export { Aggregate } from "../gossip/aggregation/api/aggregate.ts";
/** @tier stable */
export { bytesEncoding, jsonEncoding, textEncoding } from "../runtime/encoding/topic-encoding.ts";
/** @tier stable */
export { defineMap, defineRequest, defineTopic } from "../runtime/schemas/definitions.ts";
/** @tier stable */
export { HearsayNode } from "../node/node.ts";
/** @tier stable */
export { NodeSerf } from "../gossip/serf/api/node-serf.ts";
/** @tier stable */
export { NodeState } from "../gossip/scuttlebutt/api/node-state.ts";
/** @tier stable */
export { Presence } from "../cluster/presence/api/presence.ts";
/** @tier stable */
export { ReliableChannel } from "../cluster/channels/api/reliable-channel.ts";
/** @tier stable */
export { ReplicatedCounter } from "../gossip/maps/api/counter.ts";
/** @tier stable */
export { ReplicatedMap } from "../gossip/maps/api/map.ts";
/** @tier stable */
export { ReplicatedSet } from "../gossip/maps/api/set.ts";
/** @tier stable */
export { RequestError } from "../cluster/requests/api/request-error.ts";
/** @tier stable */
export { Ring } from "../coordination/rings/api/ring.ts";
/** @tier stable */
export { SerfAnswer, SerfQuery } from "../gossip/serf/api/serf-query.ts";
/** @tier stable */
export { SerfKeys } from "../gossip/serf/api/serf-keys.ts";
/** @tier stable */
export { SingleJob } from "../coordination/locks/api/single-job.ts";
/** @tier stable */
export { Topic } from "../gossip/topic/api/topic.ts";
export type { AggregateOptions, AggregateValue } from "../gossip/aggregation/api/aggregates.ts";
export type { AggregatesOptions } from "../gossip/aggregation/api/aggregates-options.ts";
export type { ChannelListener } from "../cluster/channels/api/listener-calls.ts";
export type {
  ClearOptions,
  CloseOptions,
  KeyOptions,
  ReadOptions,
  SetOptions,
  UpdateOptions,
  WriteOptions,
} from "../gossip/maps/api/write-options.ts";
export type { ClusterKeys, KeyChanges } from "../gossip/serf/api/serf-keys.ts";
export type { CounterChange } from "../gossip/maps/api/counter.ts";
export type { TopicsOptions } from "../cluster/topics/api/delivery-options.ts";
export type { Delivery } from "../gossip/topic/api/topic-options.ts";
export type { DiscoveryOption } from "../runtime/options/discovery-options.ts";
export type { EncryptionOptions } from "../runtime/options/encryption-options.ts";
export type { EventBuffer } from "../runtime/events/emitter.ts";
export type { HearsayEvent, TenantEvent } from "../node/events/node-events.ts";
export type { TroubleEvent } from "../runtime/events/troubles.ts";
export type { ReadyBy, ReadyEvent } from "../gossip/bootstrap/api/readiness.ts";
export type { HearsayStats } from "../node/methods/node-stats.ts";
export type { JobView } from "../coordination/locks/api/single-job.ts";
export type { JoinResult } from "../gossip/bootstrap/api/seeds.ts";
export type { KeyMove, RingChange } from "../coordination/rings/api/ring.ts";
export type { LockOptions } from "../coordination/locks/api/locks.ts";
export type { Logger } from "../runtime/host/clock.ts";
export type { MapChange, MergeValues } from "../gossip/maps/api/map.ts";
export type { MapOptions } from "../gossip/maps/api/open-options.ts";
export type { MapsOptions } from "../gossip/maps/api/map-options.ts";
export type { MapView } from "../gossip/maps/api/shared-value.ts";
export type { MetadataCodec } from "../node/options/metadata.ts";
export type {
  MissedMessages,
  SubscribeOptions,
  TopicMessage,
  TopicView,
} from "../gossip/topic/api/topic.ts";
export type { NeighbourView, OverlayView } from "../cluster/topics/api/broadcast-tenants.ts";
export type { NodeKeys } from "../node/methods/node-keys.ts";
export type { NodeOptions } from "../node/options/node-options.ts";
export type { OnceOptions } from "../coordination/agreement/api/ticks.ts";
export type { PingResult, SendOptions } from "../node/node.ts";
export type { PresenceDiff, Present, Tracked } from "../cluster/presence/api/presence.ts";
export type {
  ReceivedRequest,
  RequestHandler,
  RequestOptions,
} from "../runtime/options/request-options.ts";
export type {
  RequestDefinition,
  RequestSchemas,
  ValueDefinition,
} from "../runtime/schemas/definitions.ts";
export type { RingHalt, RingView } from "../coordination/rings/api/ring-view.ts";
export type { RingOptions } from "../coordination/agreement/api/ring-options.ts";
export type { RingPolicy } from "../runtime/options/policy-option.ts";
export type { Schema } from "../runtime/schemas/schema.ts";
export type { SerfNotice, SerfQuestion, SerfUserEvent } from "../gossip/serf/api/node-serf.ts";
export type { SerfOptions } from "../gossip/serf/api/serf-options.ts";
export type { SerfQueryOptions } from "../gossip/serf/api/call-options.ts";
export type { SetChange } from "../gossip/maps/api/set.ts";
export type {
  SingleFunction,
  SingleOptions,
  SingleRun,
} from "../coordination/locks/api/single-options.ts";
export type {
  StateChange,
  StateSetOptions,
  StateView,
  StateWatchOptions,
} from "../gossip/scuttlebutt/api/node-state.ts";
export type { StateOptions } from "../gossip/scuttlebutt/api/state-options.ts";
export type { TenantContext } from "../runtime/options/tenant-context.ts";
export type { TopicEncoding } from "../runtime/encoding/topic-encoding.ts";
export type { TopicOptions } from "../gossip/topic/api/topic-options.ts";
export type { Tracing } from "../runtime/options/tracing.ts";
export type { KindLabel } from "../gossip/maps/protocol/index.ts";
export type { SnapshotStore } from "../core/kernel/index.ts";

/** @tier building-block */
export { DEFAULT_PORT } from "../runtime/options/network-options.ts";
/** @tier building-block */
export { Driver } from "../node/running/public-driver.ts";
/** @tier building-block */
export { jsonCodec } from "../node/options/metadata.ts";
/** @tier building-block */
export { MemoryNetwork } from "../runtime/host/memory-network.ts";
/** @tier building-block */
export { pairTransports } from "../runtime/host/transport-pair.ts";
/** @tier building-block */
export { replayNode } from "../node/machine/replayed-node.ts";
/** @tier building-block */
export { resolveNodeOptions } from "../node/lifecycle/engine.ts";
/** @tier building-block */
export { SILENT } from "../runtime/host/clock.ts";
export type { Clock, Ports, Resolver } from "../runtime/host/clock.ts";
export type { CommandOf, EventOf } from "../runtime/driver/protocol-types.ts";
export type {
  DatagramListener,
  DatagramTransport,
  StreamAcceptor,
  StreamListener,
  StreamTransport,
  Transport,
  TransportListener,
  TransportStream,
} from "../runtime/host/transport.ts";
export type { DriverOptions, DriverStats, InputHandler } from "../runtime/driver/driver.ts";
export type { JobStats } from "../coordination/locks/api/singles.ts";
export type { MapReadyEvent } from "../node/events/node-events.ts";
export type { MemoryNetworkOptions } from "../runtime/host/memory-network.ts";
export type { MissedEvents, Unsubscribe } from "../runtime/events/emitter.ts";
export type { ReplayedHearsayNode } from "../node/machine/replayed-node.ts";
export type { SnapshotStats } from "../cluster/maps/api/snapshots.ts";
export type { TransportHalves } from "../runtime/host/transport-pair.ts";
export type { WireOptions } from "../runtime/options/encryption-options.ts";
export type { MapsConfig } from "../gossip/maps/protocol/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  checkEventBuffer,
  /** @deprecated Internal. */
  checkNodeOptions,
  /** @deprecated Internal. */
  checkTags,
  /** @deprecated Internal. */
  DEFAULT_EVENT_BUFFER,
} from "../node/options/resolve-options.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  advertisedAddress,
} from "../runtime/options/network-options.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  DEAF_LISTENER,
  /** @deprecated Internal. */
  INERT_STREAM,
} from "../runtime/host/transport.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  decodeMetadata,
  /** @deprecated Internal. */
  encodeMetadata,
  /** @deprecated Internal. */
  METADATA_TAG,
} from "../node/options/metadata.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  Emitter,
} from "../runtime/events/emitter.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  ENGINE,
} from "../node/lifecycle/engine.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  Maps,
} from "../cluster/maps/api/maps.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  MEMORY_DATAGRAM_BYTES,
  /** @deprecated Internal. */
  MEMORY_QUEUE_LENGTH,
  /** @deprecated Internal. */
  MEMORY_STREAM_BYTES,
} from "../runtime/host/memory-network.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  NO_SNAPSHOTS,
} from "../cluster/maps/api/snapshots.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  resolveMaps,
} from "../gossip/maps/api/map-options.ts";
export type {
  /** @deprecated Internal. */
  Blueprint,
} from "../node/machine/blueprint.ts";
export type {
  /** @deprecated Internal. */
  CheckedNodeOptions,
} from "../node/options/resolve-options.ts";
export type {
  /** @deprecated Internal. */
  Engine,
  /** @deprecated Internal. */
  ResolvedNodeOptions,
} from "../node/lifecycle/engine.ts";
export type {
  /** @deprecated Internal. */
  ResolvedMaps,
} from "../gossip/maps/api/map-options.ts";

// Names that have moved to `hearsay/replication`.
export {
  /** @deprecated Import it from `hearsay/replication`. */
  kindOf,
  /** @deprecated Import it from `hearsay/replication`. */
  LAST_WRITER,
  /** @deprecated Import it from `hearsay/replication`. */
  mapMachine,
  /** @deprecated Import it from `hearsay/replication`. */
  mapMaker,
  /** @deprecated Import it from `hearsay/replication`. */
  MapStore,
  /** @deprecated Import it from `hearsay/replication`. */
  mapValue,
  /** @deprecated Import it from `hearsay/replication`. */
  OBSERVED_REMOVE,
  /** @deprecated Import it from `hearsay/replication`. */
  storeNameOf,
} from "../gossip/maps/protocol/index.ts";
export type {
  /** @deprecated Import it from `hearsay/replication`. */
  AwaitedCopies,
  /** @deprecated Import it from `hearsay/replication`. */
  LastWriterMap,
  /** @deprecated Import it from `hearsay/replication`. */
  MapEvent,
  /** @deprecated Use `MapHost` of `hearsay/replication`. */
  MapHost as MapCarrier,
  /** @deprecated Import it from `hearsay/replication`. */
  MapKind,
  /** @deprecated Import it from `hearsay/replication`. */
  MapMutation,
  /** @deprecated Import it from `hearsay/replication`. */
  MapRowChange,
  /** @deprecated Import it from `hearsay/replication`. */
  MapStoreConfig,
  /** @deprecated Import it from `hearsay/replication`. */
  MapStoreOptions,
  /** @deprecated Import it from `hearsay/replication`. */
  ObservedRemoveMap,
} from "../gossip/maps/protocol/index.ts";

// The suites have moved to `hearsay/conformance`.
export {
  /** @deprecated Import it from `hearsay/conformance`. */
  datagramConformance,
  /** @deprecated Import it from `hearsay/conformance`. */
  streamConformance,
  /** @deprecated Import it from `hearsay/conformance`. */
  transportConformance,
} from "../../../simulator/src/conformance/transport.ts";
export type {
  /** @deprecated Use `TransportCase` of `hearsay/conformance`. */
  TransportCase as ConformanceCase,
  /** @deprecated Use `TransportSubject` of `hearsay/conformance`. */
  TransportSubject as ConformanceSubject,
} from "../../../simulator/src/conformance/transport.ts";
