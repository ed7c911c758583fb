/**
 * Describes a node for a world.
 * @module
 */
import type { StreamEnvelope } from "../../../hearsay/src/core/codec/index.ts";
import type { PacketEnvelope } from "../network/udp.ts";
import type {
  CompositionConfig,
  NodeMachine,
  PeerTable,
} from "../../../hearsay/src/core/composition/index.ts";
import type { Address, Instant, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";

/** The argument of `NodeSpec.tenants`, passed at every start of the node. */
export interface NodeContext {
  /** The node's member name. */
  readonly name: string;
  readonly address: Address;
  readonly peers: PeerTable;
  /**
   * The wall-clock time of this start, in seconds since 1970. It is the node's first incarnation.
   */
  readonly epoch: number;
  /**
   * The value of the node's monotonic clock, as in `TenantContext`. The node's times count from
   * this value, not from 0.
   */
  readonly now: Instant;
  /** After a restart with memory, the value that `NodeSpec.remember` returned at the crash. */
  readonly memory?: unknown;
}

/**
 * The stored data that the application finds after a restart: nothing, everything, the data from
 * its first crash, or a damaged file.
 */
export type Memory = "none" | "whole" | "old" | "torn";

/** The envelopes of a node's packets and streams. */
export interface NodeEnvelopes {
  readonly packets: PacketEnvelope;
  readonly streams: StreamEnvelope;
}

/** Describes a node for a world. */
export interface NodeSpec {
  /** Creates the node's protocols. Called at every start, so that no state survives a crash. */
  readonly tenants: (context: NodeContext) => readonly Tenant[];
  /**
   * Returns the data that the application has stored. It is called at every crash, and `tenants`
   * receives the result after a restart with memory.
   * @default the node cannot be restarted with memory
   */
  readonly remember?: (machine: NodeMachine) => unknown;
  /** Returns what remains of the stored data if its write was interrupted. @default nothing */
  readonly tear?: (memory: unknown) => unknown;
  /** The node's member name, which two nodes can share. @default its name in the world */
  readonly name?: string;
  /** The node's address. @default the next free address of 10.0.0.1:7946, 10.0.0.2:7946, … */
  readonly address?: Address;
  readonly config?: Partial<CompositionConfig>;
  /**
   * The size of the socket buffer that holds datagrams for a paused process, in bytes as Linux
   * counts them.
   * @default 212992
   */
  readonly socketBufferBytes?: number;
}

export const NODE_SPEC_OPTIONS: OptionNames<NodeSpec> = optionNames<NodeSpec>({
  tenants: "a function",
  remember: "a function",
  tear: "a function",
  name: "a string",
  address: "an address",
  config: "an object",
  socketBufferBytes: "a whole number",
});

/**
 * The packets that a host has dropped since its last start, before they reached the node's state
 * machine.
 */
export interface HostCounts {
  /** Datagrams that were dropped because the socket's buffer was full. */
  readonly bufferDrops: number;
  /** Datagrams and streams that could not be decrypted. */
  readonly envelopeDrops: number;
  /** `envelopeDrops`, broken down by reason. */
  readonly envelopeDropReasons: Readonly<Record<string, number>>;
}
