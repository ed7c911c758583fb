/**
 * The sequence numbers of a node's pings, and the part that waits for the ack of each. All numbers
 * come from one sequence, so that an ack matches only one ping.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { ProbeSeq, Rng } from "../../../core/kernel/index.ts";

/** The first number is below this. Numbers below 128 take one byte in msgpack. */
const FIRST_SEQS = 32;

/** Numbers wrap here. Larger ones take two more bytes, and so many pings never run at once. */
const LAST_SEQ = 0xffff;

/** The sequence number of pings and acks that nothing waits for. Probes never use this number. */
export const UNUSED_SEQ = 0xffff_ffff as ProbeSeq;

/** The prober is no owner: it has one ping at a time, so an idle node needs no table. */
export type PingOwner =
  | "relay"
  | "sweep"
  | "takeovers"
  | "healer"
  | "pings"
  | "udpWatch"
  | "pathTrials";

export class PingNumbers {
  private last = 0;
  private readonly owners = new LazyMap<ProbeSeq, PingOwner>();

  /** The pings whose owners still wait for an ack. */
  get size(): number {
    return this.owners.size;
  }

  start(rng: Rng): void {
    // Random, so that a late ack to an earlier process is unlikely to match a ping of this process.
    this.last = rng.below(FIRST_SEQS);
  }

  next(owner?: PingOwner): ProbeSeq {
    const seq = (this.last = (this.last + 1) & LAST_SEQ) as ProbeSeq;
    if (owner !== undefined) this.owners.set(seq, owner);
    return seq;
  }

  /** Ends the wait for an ack, because it has arrived or timed out. Returns who was waiting. */
  release(seq: ProbeSeq): PingOwner | undefined {
    const owner = this.owners.get(seq);
    this.owners.delete(seq);
    return owner;
  }
}
