/**
 * The recent events of a server in the order of their delivery, and how much it has of each sender.
 *
 * A position counts everything that happens at this server. A stamp counts the events of one
 * sender, so it is the same at all servers.
 * @module
 */

/**
 * Bytes of recent events that a socket.io server keeps for connection state recovery. Clients that
 * have missed older events are not recovered. All of them must fit into one value of a channel.
 */
export const MAX_JOURNAL_BYTES: number = 16 << 20;
/** Estimates of the memory of an entry beside its message, and of each room that it names. */
const ENTRY_BYTES = 320;
const ROOM_BYTES = 48;
/** Entries are dropped in batches, so that the array is seldom copied. */
const SLACK = 15 / 16;

/** `run` names one start of a server, and `count` numbers its events from 1. */
export type Stamp = readonly [run: string, count: number];

export interface EventEntry {
  readonly at: number;
  readonly nsp: string;
  readonly rooms: readonly string[];
  readonly except: readonly string[];
  /** The encoded packet. */
  readonly bytes: Uint8Array;
  /** Missing for an event that is only for the connected clients of this server. */
  readonly stamp: Stamp | undefined;
}

/** A connected socket has joined or left a room. */
export interface RoomEntry {
  readonly at: number;
  readonly sid: string;
  readonly room: string;
  readonly hasJoined: boolean;
}

export type Entry = EventEntry | RoomEntry;

/** How many events of each sender a server has seen. */
export type Progress = readonly (readonly [run: string, count: number, hasEnded: boolean])[];

interface Sender {
  /** The journal has the events after `from`, up to `count`. */
  from: number;
  count: number;
  /** The position at which `count` was last 0. */
  silentAt: number;
  end: { readonly at: number; readonly ms: number } | undefined;
}

export function sizeOf(entry: Entry): number {
  if ("sid" in entry) return ENTRY_BYTES + entry.room.length;
  const rooms = [...entry.rooms, ...entry.except];
  return rooms.reduce(
    (sum, room) => sum + ROOM_BYTES + room.length,
    ENTRY_BYTES + entry.bytes.length,
  );
}

/** The entries after a position. It takes time only for those. */
export function entriesAfter<T extends Entry>(entries: readonly T[], position: number): T[] {
  return entries.slice(entries.findLastIndex(({ at }) => at <= position) + 1);
}

export class Journal {
  /** How long entries are kept. */
  keepMs = 0;
  position = 0;
  /** The journal is complete after this position. */
  floor = 0;
  /** The latest position at which events were lost. Unlike `floor`, expiry does not raise it. */
  lostAt = 0;
  readonly #now: () => number;
  readonly #senders = new Map<string, Sender>();
  #entries: (Entry & { readonly ms: number })[] = [];
  #bytes = 0;
  /** The latest position at which a sender vanished, perhaps with events that nobody has. */
  #vanishedAt = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get progress(): Progress {
    return Array.from(this.#senders, ([run, { count, end }]) => [run, count, end !== undefined]);
  }

  countOf(run: string): number {
    return this.#senders.get(run)?.count ?? 0;
  }

  /** Returns the position of the entry. */
  add(fields: Omit<EventEntry, "at"> | Omit<RoomEntry, "at">): number {
    if ("stamp" in fields && fields.stamp !== undefined) {
      const [run, count] = fields.stamp;
      this.expect([run, count - 1]);
      (this.#senders.get(run) as Sender).count = count;
    }
    const entry = { ...fields, at: ++this.position, ms: this.#now() };
    this.#entries.push(entry);
    this.#bytes += sizeOf(entry);
    this.#trim(entry.ms);
    return entry.at;
  }

  /** A sender has emitted so many events. Those that have not arrived are lost. */
  expect([run, count]: Stamp): void {
    const sender = this.#senders.get(run) ?? { from: 0, count: 0, silentAt: 0, end: undefined };
    this.#senders.set(run, sender);
    if (sender.count === 0) sender.silentAt = count === 0 ? this.position : -1;
    if (sender.count >= count) return;
    sender.from = sender.count = count;
    this.lose();
  }

  /** A sender has closed, and all its events have arrived. */
  end(run: string): void {
    const now = this.#now();
    const sender = this.#senders.get(run);
    if (sender !== undefined) sender.end = { at: ++this.position, ms: now };
    for (const [other, { end }] of this.#senders) {
      if (end !== undefined && now - end.ms > this.keepMs) this.#senders.delete(other);
    }
  }

  /** A server is gone without closing, or its events had no stamps. */
  vanish(run: string | undefined): void {
    if (run !== undefined) this.#senders.delete(run);
    this.lose();
    this.#vanishedAt = this.position;
  }

  /** No client can continue from before this moment. */
  lose(): void {
    this.floor = this.lostAt = ++this.position;
  }

  /** `undefined` if some of them are missing. */
  after(position: number): Entry[] | undefined {
    return position < this.floor ? undefined : entriesAfter(this.#entries, position);
  }

  /** Whether this server has yet to receive an event that another server has seen. */
  isBehind(progress: Progress): boolean {
    return progress.some(([run, count, hasEnded]) => {
      const sender = this.#senders.get(run);
      return sender === undefined ? !hasEnded : sender.count < count;
    });
  }

  /**
   * The events that another server had not seen; `undefined` unless this server has all of them.
   * @param mark a position from before the other server took its `progress`
   */
  beyond(progress: Progress, mark: number): EventEntry[] | undefined {
    if (this.#vanishedAt > mark || this.isBehind(progress)) return undefined;
    const seen = new Map(progress.map(([run, count]) => [run, count]));
    let missing = 0;
    for (const [run, { from, count, silentAt, end }] of this.#senders) {
      if (!seen.has(run)) {
        // A sender that the other server has not met: its older events may precede the client's session.
        if (count === 0 || (end !== undefined && end.at <= mark)) continue;
        if (silentAt < mark) return undefined;
        seen.set(run, 0);
      }
      const known = seen.get(run) as number;
      if (known < from) return undefined;
      missing += count - known;
    }
    const events: EventEntry[] = [];
    for (let i = this.#entries.length - 1; i >= 0 && events.length < missing; i--) {
      const entry = this.#entries[i] as Entry;
      if ("sid" in entry || entry.stamp === undefined) continue;
      if (entry.stamp[1] > (seen.get(entry.stamp[0]) ?? Infinity)) events.push(entry);
    }
    return events.reverse();
  }

  #trim(nowMs: number): void {
    const oldestMs = this.#entries[0]?.ms ?? nowMs;
    if (this.#bytes <= MAX_JOURNAL_BYTES && SLACK * (nowMs - oldestMs) <= this.keepMs) return;
    let count = 0;
    for (const entry of this.#entries) {
      if (this.#bytes <= SLACK * MAX_JOURNAL_BYTES && nowMs - entry.ms <= this.keepMs) break;
      count++;
      this.#bytes -= sizeOf(entry);
      this.floor = Math.max(this.floor, entry.at);
      if ("sid" in entry || entry.stamp === undefined) continue;
      const sender = this.#senders.get(entry.stamp[0]);
      if (sender !== undefined) sender.from = Math.max(sender.from, entry.stamp[1]);
    }
    this.#entries = this.#entries.slice(count);
  }
}
