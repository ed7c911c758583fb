/**
 * The context with which a node's tenants (its protocols) are created.
 * @module
 */
import type { Address, Instant, PeerId, PeerSampler, Peers } from "../../core/kernel/index.ts";

/** What a node provides to your own protocols. */
export interface TenantContext<Metadata = unknown> {
  readonly name: string;
  readonly address: Address;
  readonly peers: Peers;
  /** Samples the live members. */
  readonly sampler: PeerSampler;
  /** The node's start time, in seconds since 1970. */
  readonly epoch: number;
  /**
   * The monotonic time at which the node started, in milliseconds, on the same clock as all inputs.
   * It differs at each start, so measure from this value, not from 0.
   */
  readonly now: Instant;
  /**
   * The size of the largest message that fits into a datagram. A larger message stays in its queue
   * forever, or is lost in transit.
   */
  readonly datagramBytes: number;
  /**
   * Returns the current tags of a member, which may be this node. The result is `undefined` for an
   * unknown member, and on a gossip node, which has no members.
   */
  tagsOf(this: void, member: PeerId | string): ReadonlyMap<string, string> | undefined;
  /** Like `tagsOf`, but returns the member's decoded option `metadata`. */
  metadataOf(this: void, member: PeerId | string): Metadata | undefined;
}
