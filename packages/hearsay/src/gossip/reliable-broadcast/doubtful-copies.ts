/**
 * Keeps delayed broadcasts out of the topics that want no history.
 *
 * Invariant: a stamp can delay a message, but only an age can withhold it from a topic.
 *
 * The age of a broadcast omits the time that it has waited in a stalled connection. Its stamp shows
 * the wait, but proves nothing, because the publisher's clock may be behind. If only the stamp
 * places a broadcast before its topic's start, the node sets that copy aside, so that repair
 * fetches the message with a fresh age. If repair does not, the copy is delivered after all.
 * @see docs/protocols/reliable-broadcast.md#topics-without-history
 * @module
 */
import { LazyMap, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { keyOf, storedSizeOf } from "../broadcast/publication.ts";
import type { FetchedPublication, PublicationId, Stamped } from "../broadcast/publication.ts";
import type { RepairConfig } from "../repair/config.ts";
import type { ClusterClock } from "./cluster-clock.ts";
import type { FetchedMessage } from "./wire.ts";

/** Returns the time before which a topic wants no messages, if the topic has such a start. */
export type TopicStarts = (topic: string) => number | undefined;

type Arrival = PublicationId & Partial<FetchedPublication & { readonly hops: number }> & Stamped;

/** `history: false` may replay one second. The remainder covers the error of the cluster clock. */
const MARGIN_MS = 750;
const REPAIR_ROUNDS = 3;

export class DoubtfulCopies {
  startOf: TopicStarts = () => undefined;
  readonly #clock: ClusterClock;
  readonly #config: RepairConfig;
  /** The copies in the order of their arrival. They have the same limits as the log. */
  private readonly held = new LazyMap<string, { copy: FetchedMessage; at: Instant }>();
  private bytes = 0;

  constructor(clock: ClusterClock, config: RepairConfig) {
    this.#clock = clock;
    this.#config = config;
  }

  /** Sets a broadcast aside if it is new to its topic by its age, but history by its stamp. */
  setsAside(arrival: Arrival, now: Instant): boolean {
    const { origin, epoch, number, topic = "", payload, hops = 1, stamp, ageMs = 0 } = arrival;
    const start = this.startOf(topic);
    if (start === undefined || stamp === undefined) return false;
    if (now - ageMs < start || stamp >= this.#clock.stampAt(start - MARGIN_MS)) return false;
    // Plumtree splits a refused batch into single messages.
    if ("payloads" in arrival) return true;
    // A large rumor lacks its payload here. The payload was requested, so its age is fresh.
    if (payload?.length === 0) return false;
    const key = keyOf(arrival);
    if (this.held.has(key)) return true;
    const bytes = this.bytes + storedSizeOf(payload);
    if (this.held.size >= this.#config.maxCount || bytes > this.#config.maxBytes) return false;
    const own = payload && new Uint8Array(payload);
    const copy = { origin, epoch, number, topic, payload: own, hops, stamp, ageMs };
    this.held.set(key, { copy, at: now });
    this.bytes = bytes;
    return true;
  }

  /** Removes and returns the copies that repair has had enough time to replace. */
  *takeDue(now: Instant): Generator<FetchedMessage> {
    for (const [key, { copy, at }] of this.held) {
      if (now - at < REPAIR_ROUNDS * this.#config.intervalMs + RESPONSE_MS) return;
      this.held.delete(key);
      this.bytes -= storedSizeOf(copy.payload);
      yield { ...copy, ageMs: copy.ageMs + Math.floor(now - at) };
    }
  }
}
