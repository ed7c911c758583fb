/**
 * Limits how many unconfirmed messages a publisher of rumors may have.
 *
 * A rumor can miss a node, so a message must stay in the logs until a repair round has covered it.
 * The window therefore starts small and grows with confirmations, like TCP's slow start. Publishers
 * also wait while a leaky bucket shows that their combined rate fills the log too fast.
 * @module
 */
import { SECOND_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { storedSizeOf } from "../../broadcast/index.ts";
import { highestOf } from "../../reliable-broadcast/number-ranges.ts";
import { IN_FLIGHT_MS } from "../../repair/delta-sender.ts";
import type { GossipMachine } from "./gossip-machine.ts";

/** The small initial window is sized as if the log held at most this many messages. */
export const RUMOR_CAPACITY = 256;
/**
 * This many messages per second bypass the leaky bucket, so that a busy publisher cannot starve the
 * other publishers.
 */
const ASSURED_RATE = 64;
/** Each recently confirmed message enlarges the window by this many messages. */
const GROWTH = 4;
/** The fraction of the log that may be unconfirmed. A confirmation takes up to two seconds. */
const UNCONFIRMED_SHARE = 1 / 2;
/** The size of the leaky bucket, as a fraction of the log. */
const BURST_SHARE = 1 / 8;
/**
 * Counting the messages of other nodes visits every publisher, so a count is reused for this time.
 */
const RECOUNT_MS = 100;

export class RumorWindow {
  readonly #node: Pick<GossipMachine, "reliable" | "repair">;
  /** The age at which a repair round has covered a message. */
  readonly #repairedMs: number;
  #bucket = { level: 0, total: 0, at: -Infinity };
  #others = { total: 0, at: -Infinity };

  constructor(node: Pick<GossipMachine, "reliable" | "repair">) {
    this.#node = node;
    this.#repairedMs = IN_FLIGHT_MS + node.repair.intervalMs;
  }

  /** Whether the node may publish another message, after the `published` messages so far. */
  admits(payload: Uint8Array, published: number, isInSmallWindow: boolean, now: Instant): boolean {
    const { maxCount, maxBytes } = this.#node.repair;
    const { own, confirmed } = this.#node.reliable.log;
    const capacity = Math.min(maxCount, maxBytes / storedSizeOf(payload));
    if (capacity <= RUMOR_CAPACITY) return isInSmallWindow;
    const ageOf = (number: number): number => now - (own.get(number)?.since ?? -Infinity);
    if (isInSmallWindow && ageOf(published + 1 - ASSURED_RATE) >= SECOND_MS) return true;
    const level = this.#fillBucket(published + this.#countOthers(now), capacity, now);
    const unconfirmed = published - confirmed;
    if (level >= BURST_SHARE * capacity || unconfirmed >= UNCONFIRMED_SHARE * capacity)
      return false;
    return (
      isInSmallWindow || ageOf(confirmed - Math.floor(unconfirmed / GROWTH)) < this.#repairedMs
    );
  }

  /**
   * Updates the leaky bucket and returns its level: the number of messages by which the cluster is
   * ahead of the rate that repair can sustain.
   */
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
