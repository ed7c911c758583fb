/**
 * How many unconfirmed messages a publisher of rumors may have.
 *
 * A rumor can miss a node, so a message must stay in the logs until repair has had a round. The window
 * therefore starts small and grows with confirmations, like TCP's slow start. It is small again while a
 * leaky bucket shows that all publishers together fill the log too fast.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import { storedSizeOf } from "../../broadcast/index.ts";
import { highestOf } from "../../reliable-broadcast/number-ranges.ts";
import { IN_FLIGHT_MS } from "../../repair/delta-sender.ts";
import type { GossipMachine } from "./gossip-machine.ts";

/** The small window is sized as if the log held no more messages than this. */
export const RUMOR_CAPACITY = 256;
/** Each recently confirmed message makes room for this many messages. */
const GROWTH = 4;
/** The share of the log that can be unconfirmed. A confirmation takes up to two seconds. */
const MAX_SHARE = 1 / 2;
/** The size of the bucket, as a share of the log. */
const BURST_SHARE = 1 / 8;
/** Counting the messages of other nodes visits every publisher, so a count is reused for this time. */
const RECOUNT_MS = 100;

export class RumorWindow {
  readonly #node: Pick<GossipMachine, "reliable" | "repair">;
  /** The age at which a message has had a round of repair. */
  readonly #repairedMs: number;
  #bucket = { level: 0, total: 0, at: -Infinity };
  #others = { total: 0, at: -Infinity };

  constructor(node: Pick<GossipMachine, "reliable" | "repair">) {
    this.#node = node;
    this.#repairedMs = IN_FLIGHT_MS + node.repair.intervalMs;
  }

  /** Whether a message may follow the `published` ones, although the small window is full. */
  admits(payload: Uint8Array, published: number, now: Instant): boolean {
    const { maxCount, maxBytes } = this.#node.repair;
    const { own, confirmed } = this.#node.reliable.log;
    const capacity = Math.min(maxCount, maxBytes / storedSizeOf(payload));
    const unconfirmed = published - confirmed;
    if (capacity <= RUMOR_CAPACITY || unconfirmed >= MAX_SHARE * capacity) return false;
    const level = this.#fillBucket(published + this.#countOthers(now), capacity, now);
    const earlier = own.get(confirmed - Math.floor(unconfirmed / GROWTH));
    const hasGrown = earlier !== undefined && now - earlier.since < this.#repairedMs;
    return hasGrown && level < BURST_SHARE * capacity;
  }

  /** Returns how many messages the cluster is ahead of the rate that repair can follow. */
  #fillBucket(total: number, capacity: number, now: Instant): number {
    const last = this.#bucket;
    const leaked = (capacity * (now - last.at)) / this.#repairedMs;
    const level = Math.min(capacity, Math.max(0, last.level + total - last.total - leaked));
    this.#bucket = { level, total, at: now };
    return level;
  }

  #countOthers(now: Instant): number {
    if (now - this.#others.at >= RECOUNT_MS) {
      const { all, own } = this.#node.reliable.log;
      let total = 0;
      for (const record of all) if (record !== own) total += highestOf(record.settled);
      this.#others = { total, at: now };
    }
    return this.#others.total;
  }
}
