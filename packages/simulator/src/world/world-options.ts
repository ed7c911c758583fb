/**
 * Options and events of a world.
 * @module
 */
import type { EventOf } from "../../../hearsay/src/runtime/driver/protocol-types.ts";
import type { NodeInput, Packet } from "../../../hearsay/src/core/composition/index.ts";
import type {
  Address,
  Instant,
  NodeEvent,
  Tenant,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import type { NodeEnvelopes } from "./node-spec.ts";
import type { TraceOptions } from "./trace.ts";
import type { WireMode } from "../network/udp.ts";

export interface WorldOptions<T extends Tenant = Tenant> {
  /** The random seed, a whole number in `0..2**32-1`. All random numbers derive from it. */
  readonly seed: number;
  /** Latency, loss and limits of the network. */
  readonly network?: NetworkOptions;
  /** How packets are transported. @default "bytes" */
  readonly wire?: WireMode;
  /**
   * Whether all nodes share one peer table, or each node has its own, as on real sockets.
   * @default "shared"
   */
  readonly peers?: "shared" | "each";
  /**
   * Called for every event, while the node is still handling its input. To react to the event, use
   * `World.after`.
   */
  readonly onEvent?: (event: WorldEvent<EventOf<T>>) => void;
  /**
   * Whether `World.events` stores the events. In a large world, the events take most of the memory.
   * @default true
   */
  readonly keepEvents?: boolean;
  /** Called after a node has handled an input, with the input's type. */
  readonly onStep?: (node: string, input: NodeInput["type"]) => void;
  /** Called during a step, for every packet and connection that a node initiates. */
  readonly onSend?: (sent: WorldSend) => void;
  /**
   * Records every input of every node, and its effects. Packets are then always encoded. With
   * `peers: "each"`, every node can be replayed.
   * @default no trace
   */
  readonly trace?: TraceOptions;
  /** The initial wall-clock time, in seconds since 1970. @default 1700000000 */
  readonly epochSeconds?: number;
  /**
   * Returns the envelopes for a node's packets and streams. Called once for each node. In `objects`
   * mode, only their sizes are counted. Nonces must come from a counter, or runs are not
   * reproducible.
   * @default a checksum for packets, nothing for streams
   */
  readonly envelopes?: (node: string) => NodeEnvelopes;
}

export const WORLD_OPTIONS: OptionNames<WorldOptions> = optionNames<WorldOptions>({
  seed: "a whole number in 0..4294967295",
  network: "an object",
  wire: "bytes or objects",
  peers: "shared or each",
  keepEvents: "true or false",
  trace: "an object",
  epochSeconds: "seconds since 1970",
  onEvent: "a function",
  onStep: "a function",
  onSend: "a function",
  envelopes: "a function",
});

/** A packet without its envelope, or an attempt to open a stream. */
export interface WorldSend {
  readonly node: string;
  readonly to: Address;
  /** The packet, or `undefined` for a stream. */
  readonly packet: Packet | undefined;
}

/** An event that a node has reported to its application. */
export interface WorldEvent<E extends NodeEvent = NodeEvent> {
  readonly at: Instant;
  readonly node: string;
  readonly event: E;
}
