/**
 * `hearsay/runtime`: runs a node with your own transport, clock and source of randomness.
 * @module
 */

import "../cluster/requests/api/protocol-table.ts";
import "../gossip/node/api/protocol-table.ts";

export type { SnapshotStats } from "../cluster/maps/api/snapshots.ts";
export type { JobStats } from "../coordination/locks/api/singles.ts";
export type { MapsConfig } from "../gossip/maps/protocol/index.ts";
export type { MapReadyEvent } from "../node/events/node-events.ts";
export { replayNode } from "../node/machine/replayed-node.ts";
export type { ReplayedHearsayNode } from "../node/machine/replayed-node.ts";
export { Driver } from "../node/running/public-driver.ts";
export type { DriverOptions, DriverStats, InputHandler } from "../runtime/driver/driver.ts";
export type { CommandOf, EventOf } from "../runtime/driver/protocol-types.ts";
export type { MissedEvents } from "../runtime/events/emitter.ts";
export type { Unsubscribe } from "../runtime/events/subscriptions.ts";
export type { Clock, Ports, Resolver } from "../runtime/host/clock.ts";
export { MemoryNetwork } from "../runtime/host/memory-network.ts";
export type { MemoryNetworkOptions } from "../runtime/host/memory-network.ts";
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
export type { WireOptions } from "../runtime/options/encryption-options.ts";
