/**
 * The last 24 hours of the cluster as this node has seen them: the number of members, and those
 * that came and went.
 *
 *     events ──▶ changes   [ 13:58  12 members, 1 died ] [ 14:03  13 members, 1 joined ]    those of some seconds together
 *           └──▶ latest    the last events about members
 *
 * Both are bounded, however much happens. Times are those of the node's clock, in ms: a wall clock may be set.
 * @module
 */
import type { HearsayEvent } from "hearsay";

/**
 * Changes within this time are counted together. With the next two, a day has about 2,000 entries
 * at most.
 */
const FINE_MS = 5000;
/** From this many entries on, changes within `COARSE_MS` are counted together. */
const FINE_CHANGES = 500;
const COARSE_MS = 60_000;
/** Older data is removed. */
export const DAY_MS: number = 24 * 60 * COARSE_MS;
/** The newest events about members. About a screen. */
export const LATEST_EVENTS = 50;

export interface HistoryChange {
  /** When it begins, with the first change. */
  readonly at: number;
  /** Members alive or suspect after it, this node included. */
  members: number;
  joined: number;
  died: number;
  left: number;
}

export interface LatestEvent {
  readonly event: HearsayEvent;
  readonly seenAt: number;
}

/** The events that the history keeps. Changes of tags and messages of programs are left out. */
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
  /** The others that are alive or suspect: one that is declared gone after its death does not go twice. */
  readonly #present = new Set<string>();
  readonly #changes: HistoryChange[] = [];
  readonly #latest: LatestEvent[] = [];

  /** @param name of this node, which is always there */
  constructor(name: string, now: number) {
    this.#name = name;
    this.#startedAt = now;
  }

  /** The time from which the history is complete. */
  since(now: number): number {
    return Math.max(this.#startedAt, now - DAY_MS);
  }

  /** Oldest first. */
  changes(now: number): readonly HistoryChange[] {
    this.#forget(now);
    return this.#changes;
  }

  /** Oldest first. */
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
    if (!KEPT_TYPES.has(event.type)) return;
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
    // The newest expired change stays: it has the number of members at the start of the day.
    while ((this.#changes[1]?.at ?? now) < now - DAY_MS) this.#changes.shift();
  }
}
