/**
 * `hearsay/runtime`: a running node on a transport, a clock and randomness of your own.
 * @module
 */

/** @tier stable */
export {
  Aggregate,
  bytesEncoding,
  defineMap,
  defineRequest,
  defineTopic,
  HearsayNode,
  jsonEncoding,
  NodeSerf,
  NodeState,
  Presence,
  ReliableChannel,
  ReplicatedCounter,
  ReplicatedMap,
  ReplicatedSet,
  RequestError,
  Ring,
  SerfAnswer,
  SerfKeys,
  SerfQuery,
  SingleJob,
  textEncoding,
  Topic,
} from "../api/index.ts";
export type {
  AggregateOptions,
  AggregatesOptions,
  AggregateValue,
  ChannelListener,
  ClearOptions,
  CloseOptions,
  ClusterKeys,
  CounterChange,
  Delivery,
  DiscoveryOption,
  EncryptionOptions,
  EventBuffer,
  HearsayEvent,
  HearsayStats,
  JobView,
  JoinResult,
  KeyChanges,
  KeyMove,
  KeyOptions,
  LockOptions,
  Logger,
  MapChange,
  MapOptions,
  MapsOptions,
  MapView,
  MergeValues,
  MetadataCodec,
  MissedMessages,
  NeighbourView,
  NodeKeys,
  NodeOptions,
  OnceOptions,
  OverlayView,
  PingResult,
  PresenceDiff,
  Present,
  ReadOptions,
  ReadyBy,
  ReadyEvent,
  ReceivedRequest,
  RequestDefinition,
  RequestHandler,
  RequestOptions,
  RequestSchemas,
  RingChange,
  RingHalt,
  RingOptions,
  RingPolicy,
  RingView,
  Schema,
  SendOptions,
  SerfNotice,
  SerfOptions,
  SerfQueryOptions,
  SerfQuestion,
  SerfUserEvent,
  SetChange,
  SetOptions,
  SingleFunction,
  SingleOptions,
  SingleRun,
  StateChange,
  StateOptions,
  StateSetOptions,
  StateView,
  StateWatchOptions,
  SubscribeOptions,
  TenantContext,
  TenantEvent,
  TopicEncoding,
  TopicMessage,
  TopicOptions,
  TopicsOptions,
  TopicView,
  Tracing,
  Tracked,
  TroubleEvent,
  UpdateOptions,
  ValueDefinition,
  WriteOptions,
} from "../api/index.ts";
export type { KindLabel, SnapshotStore } from "../protocols/maps/replication/index.ts";

/** @tier building-block */
export {
  DEFAULT_PORT,
  Driver,
  jsonCodec,
  MemoryNetwork,
  pairTransports,
  replayNode,
  resolveNodeOptions,
  SILENT,
} from "../api/index.ts";
export type {
  Clock,
  CommandOf,
  DatagramListener,
  DatagramTransport,
  DriverOptions,
  DriverStats,
  EventOf,
  InputHandler,
  JobStats,
  MapReadyEvent,
  MemoryNetworkOptions,
  MissedEvents,
  Ports,
  ReplayedHearsayNode,
  Resolver,
  SnapshotStats,
  StreamAcceptor,
  StreamListener,
  StreamTransport,
  Transport,
  TransportHalves,
  TransportListener,
  TransportStream,
  Unsubscribe,
  WireOptions,
} from "../api/index.ts";
export type { MapsConfig } from "../protocols/maps/replication/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  advertisedAddress,
  /** @deprecated Internal. */
  checkEventBuffer,
  /** @deprecated Internal. */
  checkNodeOptions,
  /** @deprecated Internal. */
  checkTags,
  /** @deprecated Internal. */
  DEAF_LISTENER,
  /** @deprecated Internal. */
  decodeMetadata,
  /** @deprecated Internal. */
  DEFAULT_EVENT_BUFFER,
  /** @deprecated Internal. */
  Emitter,
  /** @deprecated Internal. */
  encodeMetadata,
  /** @deprecated Internal. */
  ENGINE,
  /** @deprecated Internal. */
  INERT_STREAM,
  /** @deprecated Internal. */
  Maps,
  /** @deprecated Internal. */
  MEMORY_DATAGRAM_BYTES,
  /** @deprecated Internal. */
  MEMORY_QUEUE_LENGTH,
  /** @deprecated Internal. */
  MEMORY_STREAM_BYTES,
  /** @deprecated Internal. */
  METADATA_TAG,
  /** @deprecated Internal. */
  NO_SNAPSHOTS,
  /** @deprecated Internal. */
  resolveMaps,
} from "../api/index.ts";
export type {
  /** @deprecated Internal. */
  Blueprint,
  /** @deprecated Internal. */
  CheckedNodeOptions,
  /** @deprecated Internal. */
  Engine,
  /** @deprecated Internal. */
  ResolvedMaps,
  /** @deprecated Internal. */
  ResolvedNodeOptions,
} from "../api/index.ts";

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
} from "../protocols/maps/replication/index.ts";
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
} from "../protocols/maps/replication/index.ts";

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
