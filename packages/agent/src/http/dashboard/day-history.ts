/**
 * The last 24 hours of the cluster as this node has seen them: the number of members, and how many
 * joined, died or left.
 *
 *     events ──▶ changes   [ 13:58  12 members, 1 died ] [ 14:03  13 members, 1 joined ]
 *           └──▶ latest    the most recent membership events
 *
 * Changes within a few seconds share one entry. Both lists are bounded, however many events occur.
 * Times are in ms on the node's monotonic clock, because the wall clock can be adjusted.
 * @module
 */
import type { HearsayEvent } from "hearsay";

/**
 * Changes within this time share one entry. Together with the next two constants, this limits a day
 * to about 2,000 entries.
 */
const FINE_MS = 5000;
/** Once the history has this many entries, changes within `COARSE_MS` share one entry. */
const FINE_CHANGES = 500;
const COARSE_MS = 60_000;
/** The retention time. Older entries are removed. */
export const DAY_MS: number = 24 * 60 * COARSE_MS;
/** The number of recent membership events to keep, which is about one screen. */
export const LATEST_EVENTS = 50;

export interface HistoryChange {
  /** The time of the first change in this entry. */
  readonly at: number;
  /** The number of alive or suspect members after these changes, including this node. */
  members: number;
  joined: number;
  died: number;
  left: number;
}

export interface LatestEvent {
  readonly event: HearsayEvent;
  readonly seenAt: number;
}

/** The history keeps these event types, and restarts. It omits tag changes and messages. */
const KEPT_TYPES: ReadonlySet<HearsayEvent["type"]> = new Set([
  "join",
  "suspect",
  "alive",
  "leave",
  "fail",
  "conflict",
  "udpBlocked",
  "udpRestored",
  "trouble",
]);

export class DayHistory {
  readonly #name: string;
  readonly #startedAt: number;
  /**
   * The other members that are alive or suspect. The set prevents counting a member twice if it
   * dies and is later marked as left.
   */
  readonly #present = new Set<string>();
  readonly #changes: HistoryChange[] = [];
  readonly #latest: LatestEvent[] = [];

  /** @param name the name of this node, which always counts as a member */
  constructor(name: string, now: number) {
    this.#name = name;
    this.#startedAt = now;
  }

  /** The time from which the history is complete. */
  since(now: number): number {
    return Math.max(this.#startedAt, now - DAY_MS);
  }

  /** Returns the changes of the last 24 hours, oldest first. */
  changes(now: number): readonly HistoryChange[] {
    this.#forget(now);
    return this.#changes;
  }

  /** The most recent membership events, oldest first. */
  get latest(): readonly LatestEvent[] {
    return this.#latest;
  }

  /** Consumes the events until they end. */
  async fill(events: AsyncIterable<HearsayEvent | { readonly type: "missed" }>): Promise<void> {
    for await (const event of events) {
      if (event.type !== "missed") this.note(event, performance.now());
    }
  }

  note(event: HearsayEvent, now: number): void {
    const isRestart = event.type === "update" && event.reason.type === "restarted";
    if (!isRestart && !KEPT_TYPES.has(event.type)) return;
    this.#latest.push({ event, seenAt: now });
    if (this.#latest.length > LATEST_EVENTS) this.#latest.shift();
    if (event.type !== "join" && event.type !== "fail" && event.type !== "leave") return;
    const { name } = event.member;
    if (name === this.#name) return;
    if (event.type === "join") {
      if (this.#present.has(name)) return;
      this.#present.add(name);
      this.#change(now).joined++;
    } else {
      if (!this.#present.delete(name)) return;
      const change = this.#change(now);
      if (event.type === "fail") change.died++;
      else change.left++;
    }
    this.#change(now).members = this.#present.size + 1;
  }

  #change(now: number): HistoryChange {
    const last = this.#changes.at(-1);
    const width = this.#changes.length < FINE_CHANGES ? FINE_MS : COARSE_MS;
    if (last !== undefined && now < last.at + width) return last;
    this.#forget(now);
    const change = { at: now, members: 1, joined: 0, died: 0, left: 0 };
    this.#changes.push(change);
    return change;
  }

  #forget(now: number): void {
    // The newest expired entry is kept, because it has the number of members at the start of the 24
    // hours.
    while ((this.#changes[1]?.at ?? now) < now - DAY_MS) this.#changes.shift();
  }
}
