/**
 * What the tenants of a node are made with.
 * @module
 */
import type { Address, Instant, PeerSampler, Peers } from "../../core/kernel/index.ts";

/** What a node provides to your own protocols. */
export interface TenantContext {
  readonly name: string;
  readonly address: Address;
  readonly peers: Peers;
  /** Samples the live members. */
  readonly sampler: PeerSampler;
  /** The node's start time, in seconds since 1970. */
  readonly epoch: number;
  /**
   * The monotonic time at the start in milliseconds, on the same clock as all inputs. It differs
   * from run to run, so measure from this value, not from 0.
   */
  readonly now: Instant;
  /**
   * The size of the largest message that fits into a datagram. A larger message stays in its queue
   * forever, or is lost in transit.
   */
  readonly datagramBytes: number;
}
