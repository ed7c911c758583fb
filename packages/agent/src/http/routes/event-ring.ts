/**
 * A ring buffer of numbered recent events, which each reader follows at its own pace.
 *
 *     node ──▶ [ 17 18 19 20 21 22 ] ──▶ a reader that is at 19:         20, 21, …
 *              oldest       newest   ──▶ reconnect with Last-Event-ID 18: 19, 20, …
 *                                    ──▶ reconnect with Last-Event-ID 3:  missed, members, 23, …
 *
 * The ring is bounded, and readers have no buffers of their own. A reader that is too slow gets a
 * `missed` event, and continues with the current member list. An event id has the form
 * `process-number`, where the first part distinguishes this process's ids from ids issued before a
 * restart.
 * @module
 */
import type { HearsayEvent } from "hearsay";
import type { EventJson } from "../../answers/events.ts";
import { EventCounts } from "./event-counts.ts";
import { eventJson } from "./event-json.ts";
import { frame, longFrame } from "../server/event-stream.ts";
import type { Listed, LongText } from "../server/json-pieces.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

/**
 * The number of events kept for readers that are slow or reconnect. It allows one event per member
 * of a large cluster.
 */
export const EVENT_RING = 1024;
/**
 * The approximate limit in bytes for the kept events, counting payloads plus 512 bytes per event.
 * It is small compared with the 57 MB that an agent uses.
 */
export const EVENT_RING_BYTES = 4 << 20;

/** The estimated memory of an event without its payload, in bytes. */
const EVENT_BYTES = 512;

type Raw = HearsayEvent | { readonly type: "missed"; readonly count: number };

type MembersEvent = Listed<EventJson>;

interface Entry {
  readonly event: Raw;
  readonly at: string;
  readonly bytes: number;
  /** The serialized frame. It is created for the first reader and shared by all readers. */
  text?: string;
}

export interface EventRingOptions {
  readonly maxEvents?: number;
  readonly maxBytes?: number;
}

export class EventRing {
  readonly #processId: string = Date.now().toString(36);
  readonly #maxEvents: number;
  readonly #maxBytes: number;
  readonly #entries: Entry[] = [];
  /** Counts all events so far, including those that the ring has dropped. */
  readonly counts: EventCounts = new EventCounts();
  #bytes = 0;
  /** The number of the newest event. Numbering starts at 1. */
  #newest = 0;
  #isClosed = false;
  #waiting: (() => void)[] = [];

  constructor({ maxEvents = EVENT_RING, maxBytes = EVENT_RING_BYTES }: EventRingOptions = {}) {
    this.#maxEvents = maxEvents;
    this.#maxBytes = maxBytes;
  }

  /** Consumes the events until they end. */
  async fill(events: AsyncIterable<Raw>): Promise<void> {
    for await (const event of events) this.#add(event);
    this.#isClosed = true;
    this.#wakeAll();
  }

  /**
   * Returns the frames of a stream: first the events after `lastId`, or else the current members,
   * and then new events.
   * @param members called for a fresh member list whenever a reader needs to start from that list
   */
  read(lastId: string | undefined, members: () => MembersEvent): AsyncIterator<LongText, void> {
    return new RingReader(this, lastId, members);
  }

  get newest(): number {
    return this.#newest;
  }

  /** The number of the oldest event, or `newest + 1` if the ring is empty. */
  get oldest(): number {
    return this.#newest - this.#entries.length + 1;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Calls `wake` once, when the next event arrives. */
  onNextEvent(wake: () => void): void {
    this.#waiting.push(wake);
  }

  /** Returns the frame of an event that is still in the ring. */
  textOf(number: number): string {
    const entry = this.#entries[number - this.oldest] as Entry;
    return (entry.text ??= frame(eventJson(entry.event, entry.at), this.idOf(number)));
  }

  idOf(number: number): string {
    return `${this.#processId}-${number}`;
  }

  /** Returns the event number in an id, or `undefined` if this process did not issue the id. */
  numberOf(id: string): number | undefined {
    const [, processId, digits] = /^([0-9a-z]{1,12})-(\d{1,15})$/u.exec(id) ?? [];
    const number = Number(digits);
    return processId === this.#processId && number <= this.#newest ? number : undefined;
  }

  #add(event: Raw): void {
    const payload = "payload" in event ? (event.payload?.length ?? 0) : 0;
    const entry = { event, at: new Date().toISOString(), bytes: EVENT_BYTES + 2 * payload };
    this.#entries.push(entry);
    this.#newest++;
    this.#bytes += entry.bytes;
    this.counts.add(event);
    while (this.#entries.length > this.#maxEvents || this.#bytes > this.#maxBytes) {
      this.#bytes -= this.#entries.shift()?.bytes ?? 0;
    }
    this.#wakeAll();
  }

  #wakeAll(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const wake of waiting) wake();
  }
}

class RingReader implements AsyncIterator<LongText, void> {
  readonly #ring: EventRing;
  readonly #members: () => MembersEvent;
  /**
   * The number of the last event that the reader received. It is `undefined` until the reader has
   * received the member list.
   */
  #last: number | undefined;
  /**
   * If set, a `missed` frame precedes the member list. The value is the number of lost events, or
   * `null` if that number is unknown.
   */
  #lost: number | null | undefined;
  #hasEnded = false;
  #wake = (): void => {};

  constructor(ring: EventRing, lastId: string | undefined, members: () => MembersEvent) {
    this.#ring = ring;
    this.#members = members;
    if (lastId === undefined) return;
    this.#last = ring.numberOf(lastId);
    if (this.#last === undefined) this.#lost = null;
  }

  async next(): Promise<IteratorResult<LongText, void>> {
    const ring = this.#ring;
    while (!this.#hasEnded) {
      if (this.#last !== undefined && this.#last + 1 < ring.oldest) {
        this.#lost = ring.newest - this.#last;
        this.#last = undefined;
      }
      if (this.#last === undefined) return { done: false, value: this.#beginning() };
      if (this.#last < ring.newest) {
        this.#last++;
        return { done: false, value: ring.textOf(this.#last) };
      }
      if (ring.isClosed) break;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        ring.onNextEvent(resolve);
      });
      // One event wakes all readers, so they may need more than one event-loop iteration.
      if (isTurnOver()) await nextTurn();
    }
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<LongText, void>> {
    this.#hasEnded = true;
    this.#wake();
    return { done: true, value: undefined };
  }

  #beginning(): LongText {
    if (this.#lost !== undefined) {
      const at = new Date().toISOString();
      const missed: EventJson = { type: "missed", at, count: this.#lost };
      this.#lost = undefined;
      return frame(missed);
    }
    this.#last = this.#ring.newest;
    return longFrame(this.#members(), this.#ring.idOf(this.#last));
  }
}
