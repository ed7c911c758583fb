/**
 * What the tenants of a node are made with.
 * @module
 */
import type { Address, Instant, PeerSampler, Peers } from "../../core/kernel/index.ts";

/** What a protocol of your own gets from its node. */
export interface TenantContext {
  readonly name: string;
  readonly address: Address;
  readonly peers: Peers;
  /** The live members. */
  readonly sampler: PeerSampler;
  /** Seconds since 1970 at boot. */
  readonly epoch: number;
  /**
   * The monotonic time at the start, in ms, on the clock of all inputs. It differs from run to run: count from here, not from 0.
   */
  readonly now: Instant;
  /** The largest message that fits into a datagram: a larger one waits in its queue for ever, or is lost on the way. */
  readonly datagramBytes: number;
}
