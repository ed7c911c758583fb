/**
 * Options and events of a world.
 * @module
 */
import type { NodeInput, Packet } from "../../../hearsay/src/core/composition/index.ts";
import type { Address, Instant, NodeEvent } from "../../../hearsay/src/core/kernel/index.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { optionNames } from "../option-names.ts";
import type { OptionNames } from "../option-names.ts";
import type { NodeEnvelopes } from "./node-spec.ts";
import type { TraceOptions } from "./trace.ts";
import type { WireMode } from "../network/udp.ts";

export interface WorldOptions {
  /** Whole number in `0..2**32-1`, from which all random numbers come. */
  readonly seed: number;
  /** Latency, loss and limits of the network. */
  readonly network?: NetworkOptions;
  /** How packets travel. @default "bytes" */
  readonly wire?: WireMode;
  /** One peer table for all nodes, or one for each, as on sockets. @default "shared" */
  readonly peers?: "shared" | "each";
  /** Called for every event, while its node is at work. To react to it, use `World.after`. */
  readonly onEvent?: (event: WorldEvent) => void;
  /**
   * Whether `World.events` stores the events. In a large world they take most of the memory.
   * @default true
   */
  readonly keepEvents?: boolean;
  /** Called after a node has handled an input, with the input's type. */
  readonly onStep?: (node: string, input: NodeInput["type"]) => void;
  /** Called for everything that a node sends on its own, during a step. */
  readonly onSend?: (sent: WorldSend) => void;
  /**
   * Writes every input of every node and its effects; packets are then always encoded. With `peers:
   * "each"`, every node can be run again. @default nothing
   */
  readonly trace?: TraceOptions;
  /** Wall-clock seconds when the world begins. @default 1700000000 */
  readonly epochSeconds?: number;
  /**
   * Envelopes of a node's packets and streams; called once for each node. In `objects` mode only
   * their sizes are counted. Nonces must come from a counter, or runs differ.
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

/** A packet without its envelope, or the dial of a stream. */
export interface WorldSend {
  readonly node: string;
  readonly to: Address;
  /** `undefined` for a stream. */
  readonly packet: Packet | undefined;
}

/** An event that a node has reported to its application. */
export interface WorldEvent {
  readonly at: Instant;
  readonly node: string;
  readonly event: NodeEvent;
}
