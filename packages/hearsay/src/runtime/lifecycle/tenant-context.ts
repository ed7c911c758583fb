/**
 * What the tenants of a node are made with.
 * @module
 */
import type { Address, Instant, PeerSampler, Peers } from "../../kernel/index.ts";

/** What a tenant of your own can stand on. */
export interface TenantContext {
  readonly name: string;
  readonly address: Address;
  readonly peers: Peers;
  /** The live members. */
  readonly sampler: PeerSampler;
  /** Seconds since 1970 at boot. */
  readonly epoch: number;
  /**
   * What the clock shows that the tenant is given with every input: monotonic ms. Where it starts differs from run to
   * run, on sockets and in the simulator: count from here, not from 0.
   */
  readonly now: Instant;
  /** The largest message that fits into a datagram: a larger one waits in its queue for ever, or is lost on the way. */
  readonly datagramBytes: number;
}
