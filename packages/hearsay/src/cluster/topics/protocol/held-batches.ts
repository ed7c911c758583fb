/**
 * A queue of a publisher's batches that have left the log but are still needed, oldest first.
 * @module
 */
import { Fifo } from "../../../core/kernel/index.ts";
import {
  LONGEST_BATCH_BYTES,
  MAX_BATCH_MESSAGES,
} from "../../../gossip/broadcast/packed-payloads.ts";
import { sizeOf } from "./stream.ts";
import type { KeptBatch } from "./stream.ts";

export interface LogLimits {
  readonly maxCount: number;
  readonly maxBytes: number;
}

export class HeldBatches {
  private readonly batches = new Fifo<KeptBatch>();
  count = 0;
  bytes = 0;

  get first(): KeptBatch | undefined {
    return this.batches.first;
  }

  /**
   * Returns whether the first batch may stay. The limit is three times the size of the log, because
   * the rest of the log and the batches in progress can still be added after publishers have
   * started to wait.
   */
  fits({ maxCount, maxBytes }: LogLimits): boolean {
    const first = this.first as KeptBatch;
    return (
      this.count - first.count <= 3 * Math.max(maxCount, MAX_BATCH_MESSAGES) &&
      this.bytes - sizeOf(first) <= 3 * Math.max(maxBytes, LONGEST_BATCH_BYTES)
    );
  }

  push(batch: KeptBatch): void {
    this.batches.push(batch);
    this.count += batch.count;
    this.bytes += sizeOf(batch);
  }

  shift(): void {
    const batch = this.batches.shift() as KeptBatch;
    this.count -= batch.count;
    this.bytes -= sizeOf(batch);
  }
}
