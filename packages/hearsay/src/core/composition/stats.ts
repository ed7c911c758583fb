/**
 * The counters that a node keeps from its start. They are plain numbers. Their names are stable and
 * are also used as the names of the metrics.
 * @module
 */
import { LazyMap } from "../kernel/index.ts";
import type { Address } from "../kernel/index.ts";

export interface QueueStats {
  readonly messages: number;
  readonly bytes: number;
  /** Messages dropped because the queue was full. */
  readonly dropped: number;
}

/** Counters of a node machine since its start. */
export interface NodeStats {
  readonly packetsSent: number;
  readonly packetsReceived: number;
  /**
   * Bytes of packets, including packets that are sent on links. All byte counts exclude envelopes,
   * and the headers of IP, UDP and TCP.
   */
  readonly bytesSent: number;
  readonly bytesReceived: number;
  /** Bytes on links and on all other streams, such as state exchanges. */
  readonly streamBytesSent: number;
  readonly streamBytesReceived: number;
  /**
   * The bytes of all traffic, both datagrams and streams. A packet that is sent on a link counts
   * once.
   */
  readonly totalBytesSent: number;
  readonly totalBytesReceived: number;
  readonly messagesReceived: number;
  /** Dropped messages and skipped operations, by reason. */
  readonly drops: Readonly<Record<string, number>>;
  /** The statistics of each tenant's gossip queue, by tenant name. */
  readonly queues: Readonly<Record<string, QueueStats>>;
  /** The number of open streams, including links. */
  readonly streams: number;
  readonly links: number;
}

/**
 * A callback that receives the destination and the size of all data that counts toward
 * `totalBytesSent`.
 */
export type TrafficMeter = (to: Address, bytes: number) => void;

/**
 * Counts drops by reason. The reasons come from the code and never from the network, so there are
 * few of them.
 */
export class Drops {
  private readonly counts = new LazyMap<string, number>();

  add(reason: string): void {
    this.counts.set(reason, (this.counts.get(reason) ?? 0) + 1);
  }

  snapshot(): Record<string, number> {
    return Object.fromEntries(this.counts);
  }
}
