/**
 * Allocates the sequence numbers of a node's pings, and records which component waits for each ack.
 * All numbers come from one sequence, so that an ack matches only one ping.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { ProbeSeq, Rng } from "../../../core/kernel/index.ts";

/**
 * The sequence starts below this value, because numbers below 128 take only one byte in msgpack.
 */
const FIRST_SEQS = 32;

/**
 * The sequence wraps around after this value. Larger numbers would take two more bytes, and there
 * are never this many pings in flight.
 */
const LAST_SEQ = 0xffff;

/** The sequence number of pings and acks that nothing waits for. Probes never use this number. */
export const UNUSED_SEQ = 0xffff_ffff as ProbeSeq;

/**
 * A component that waits for acks. The prober is not listed, because it tracks its single ping
 * itself, so that an idle node needs no table.
 */
export type PingOwner =
  | "relay"
  | "sweep"
  | "inquiries"
  | "accusations"
  | "healer"
  | "pings"
  | "udpWatch"
  | "pathTrials";

export class PingNumbers {
  private last = 0;
  private readonly owners = new LazyMap<ProbeSeq, PingOwner>();

  /** The number of pings whose owners are still waiting for an ack. */
  get size(): number {
    return this.owners.size;
  }

  start(rng: Rng): void {
    // The start is random, so that a late ack to an earlier process is unlikely to match a ping of
    // this process.
    this.last = rng.below(FIRST_SEQS);
  }

  next(owner?: PingOwner): ProbeSeq {
    const seq = (this.last = (this.last + 1) & LAST_SEQ) as ProbeSeq;
    if (owner !== undefined) this.owners.set(seq, owner);
    return seq;
  }

  /**
   * Ends the wait for an ack that has arrived or timed out. Returns the component that was waiting.
   */
  release(seq: ProbeSeq): PingOwner | undefined {
    const owner = this.owners.get(seq);
    this.owners.delete(seq);
    return owner;
  }
}
