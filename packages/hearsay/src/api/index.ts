/**
 * From machine to running node: the driver, the contracts of transport and platform, the application's view.
 *
 *     node.ts                         HearsayNode: all its methods, with their documentation
 *     methods                         the work behind these methods
 *     topics  maps  aggregates  serf  ownership  singles
 *                                     parts of a node that start and stop with it; subsystems/ connects them
 *     lifecycle                       start and shutdown; the protocols of a node's machine
 *     options                         checked options of a node
 *     events                          from the machine to the application: events, results of commands, warnings
 *     host                            the driver; the contracts of transport and clock
 *
 * @module
 */
export { Aggregate } from "./aggregates/aggregate.ts";
export type { AggregateOptions, AggregateValue } from "./aggregates/aggregates.ts";
export type { AggregatesOptions } from "./options/aggregates-options.ts";
export * from "./host/clock.ts";
export * from "./host/driver.ts";
export * from "./definitions/definitions.ts";
export type { Schema } from "./definitions/schema.ts";
export type { Tracing } from "./options/tracing.ts";
export * from "./options/metadata.ts";
export { NodeState } from "./state/node-state.ts";
export type {
  StateChange,
  StateSetOptions,
  StateView,
  StateWatchOptions,
} from "./state/node-state.ts";
export type { StateOptions } from "./options/state-options.ts";
export type { EncryptionOptions, WireOptions } from "./options/encryption-options.ts";
export { Emitter } from "./events/emitter.ts";
export type { EventBuffer, MissedEvents, Unsubscribe } from "./events/emitter.ts";
export * from "./host/memory-network.ts";
export type { ManagedNode, UnreferencedHandles } from "./host/managed-node.ts";
export type { HostNetworks } from "./host/networks.ts";
export type { HearsayStats } from "./methods/node-stats.ts";
export * from "./node.ts";
export type { SimulatedNodes } from "./simulated-nodes.ts";
export { noop } from "./noop.ts";
export type {
  HearsayEvent,
  MapReadyEvent,
  ReadyBy,
  ReadyEvent,
  TenantEvent,
  TroubleEvent,
} from "./events/node-events.ts";
export type { NodeKeys } from "./methods/node-keys.ts";
export * from "./options/discovery-options.ts";
export { GuardedLogger } from "./host/logger.ts";
export * from "./options/node-options.ts";
export * from "./options/secret.ts";
export * from "./options/resolve-options.ts";
export type { Blueprint } from "./machine/blueprint.ts";
export * from "./lifecycle/engine.ts";
export { replayNode } from "./machine/replayed-node.ts";
export type { ReplayedHearsayNode } from "./machine/replayed-node.ts";
export { isLoopbackAddress } from "./discovery/address-guard.ts";
export type { JoinResult } from "./discovery/seeds.ts";
export type { NeighbourView, OverlayView } from "./machine/broadcast-tenants.ts";
export type { Delivery, TopicsOptions } from "./options/delivery-options.ts";
export * from "./maps/index.ts";
export { RequestError } from "./requests/request-error.ts";
export type { ReceivedRequest, RequestHandler, RequestOptions } from "./options/request-options.ts";
export { NodeSerf } from "./serf/node-serf.ts";
export type { SerfQueryOptions } from "./serf/call-options.ts";
export type { SerfNotice, SerfQuestion, SerfUserEvent } from "./serf/node-serf.ts";
export { SerfKeys } from "./serf/serf-keys.ts";
export type { ClusterKeys, KeyChanges } from "./serf/serf-keys.ts";
export type { SerfOptions } from "./options/serf-options.ts";
export { SerfAnswer, SerfQuery } from "./serf/serf-query.ts";
export { Ring } from "./coordination/rings/ring.ts";
export type { KeyMove, RingChange } from "./coordination/rings/ring.ts";
export type { OnceOptions } from "./coordination/agreement/ticks.ts";
export type { RingOptions, RingPolicy } from "./options/ring-options.ts";
export type { RingHalt, RingView } from "./coordination/rings/ring-view.ts";
export type { HeldLock, LockOptions } from "./coordination/locks/locks.ts";
export type {
  ClusterJob,
  ClusterLock,
  ClusterRing,
  ClusterWork,
} from "./coordination/locks/cluster-work.ts";
export type { JobFailure } from "./coordination/locks/job-failures.ts";
export type { JobStats } from "./coordination/locks/singles.ts";
export type { JobView } from "./coordination/locks/single-job.ts";
export { SingleJob } from "./coordination/locks/single-job.ts";
export type {
  SingleFunction,
  SingleOptions,
  SingleRun,
} from "./coordination/locks/single-options.ts";
export type { TenantContext } from "./options/tenant-context.ts";
export { Topic } from "./topics/topic.ts";
export type { MissedMessages, SubscribeOptions, TopicMessage, TopicView } from "./topics/topic.ts";
export { bytesEncoding, jsonEncoding, textEncoding } from "./encoding/topic-encoding.ts";
export type { TopicEncoding } from "./encoding/topic-encoding.ts";
export type { TopicOptions } from "./topics/topic-options.ts";
export type * from "./host/protocol-types.ts";
export * from "./host/transport.ts";
export * from "./host/transport-pair.ts";
export type { ChannelListener } from "./channels/listener-calls.ts";
export { Presence } from "./presence/presence.ts";
export type { PresenceDiff, Present, Tracked } from "./presence/presence.ts";
export { ReliableChannel } from "./channels/reliable-channel.ts";
export { GossipNode } from "./gossip/gossip.ts";
export type { GossipEvent, GossipStats } from "./gossip/gossip.ts";
export type { GossipOptions } from "./gossip/gossip-options.ts";
export type { GossipTopicOptions } from "./gossip/gossip-topics.ts";
