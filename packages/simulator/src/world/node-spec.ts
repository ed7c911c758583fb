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
import { optionNames } from "../option-names.ts";
import type { OptionNames } from "../option-names.ts";

/** What the maker of tenants receives at every start of the node. */
export interface NodeContext {
  /** The node's name in the cluster. */
  readonly name: string;
  readonly address: Address;
  readonly peers: PeerTable;
  /** Seconds since 1970 at this start, by the wall clock. It is the first incarnation. */
  readonly epoch: number;
  /** @deprecated Use `epoch`, as in the `TenantContext` of nodes on sockets. */
  readonly epochSeconds: number;
  /**
   * What the node's monotonic clock shows, as in `TenantContext`. Times count from here, not from
   * 0.
   */
  readonly now: Instant;
  /** The result of `NodeSpec.remember` before the crash, at a restart with memory. */
  readonly memory?: unknown;
}

/**
 * What the application finds after a restart: nothing, everything, the data of its first crash, or
 * a damaged file.
 */
export type Memory = "none" | "whole" | "old" | "torn";

/** The envelopes of a node's packets and streams. */
export interface NodeEnvelopes {
  readonly packets: PacketEnvelope;
  readonly streams: StreamEnvelope;
}

/** Describes a node for a world. */
export interface NodeSpec {
  /** Makes the tenants; called at every start, so that nothing survives a crash. */
  readonly tenants: (context: NodeContext) => readonly Tenant[];
  /**
   * Returns what the application has stored. Called at every crash; `tenants` gets the result at a
   * restart with memory. @default the node cannot be restarted with memory
   */
  readonly remember?: (machine: NodeMachine) => unknown;
  /** Returns what remains of this data if its write was interrupted. @default nothing */
  readonly tear?: (memory: unknown) => unknown;
  /** The node's name in the cluster, which two nodes can share. @default its name in the world */
  readonly name?: string;
  /** The node's address. @default the next free one of 10.0.0.1:7946, 10.0.0.2:7946, … */
  readonly address?: Address;
  readonly config?: Partial<CompositionConfig>;
  /** Bytes that can wait for a paused process, as Linux counts them. @default 212992 */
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

/** What a host has dropped before its machine could count it, since the last start. */
export interface HostCounts {
  /** Datagrams that were dropped because the socket's buffer was full. */
  readonly bufferDrops: number;
  /** Datagrams and streams that could not be decrypted. */
  readonly envelopeDrops: number;
  /** The same, by reason. */
  readonly envelopeDropReasons: Readonly<Record<string, number>>;
}
