/**
 * The recent events of a server in the order of their delivery, and the range of events that the
 * server holds from each sender.
 *
 * A position numbers everything that happens on this server. A stamp numbers the events of one
 * sender, so an event has the same stamp on all servers.
 * @module
 */

/**
 * The bytes of recent events that a socket.io server keeps for connection state recovery. Clients
 * that have missed older events are not recovered. The whole journal must fit into one channel
 * message.
 */
export const MAX_JOURNAL_BYTES: number = 16 << 20;
/**
 * The estimated memory overhead of an entry, in addition to its message, and of each room that the
 * entry names.
 */
const ENTRY_BYTES = 320;
const ROOM_BYTES = 48;
/** Entries are dropped in batches, so that the array is seldom copied. */
const SLACK = 15 / 16;

/**
 * Identifies an event. `processId` identifies one lifetime of the sending server, and `count`
 * numbers its events from 1.
 */
export type Stamp = readonly [run: string, count: number];

export interface EventEntry {
  readonly at: number;
  readonly nsp: string;
  readonly rooms: readonly string[];
  readonly except: readonly string[];
  /** The encoded packet. */
  readonly bytes: Uint8Array;
  /** The stamp is absent for an event that is only for the connected clients of this server. */
  readonly stamp: Stamp | undefined;
}

/** Records that a connected socket has joined or left a room. */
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
  /** The journal holds this sender's events after number `from`, up to number `count`. */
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

/** Returns the entries after a position, in time proportional to their number. */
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
  /**
   * The latest position at which a sender vanished, possibly with events that no server received.
   */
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

  /**
   * Records that a sender has emitted `count` events. Those that have not arrived count as lost.
   */
  expect([run, count]: Stamp): void {
    const sender = this.#senders.get(run) ?? { from: 0, count: 0, silentAt: 0, end: undefined };
    this.#senders.set(run, sender);
    if (sender.count === 0) sender.silentAt = count === 0 ? this.position : -1;
    if (sender.count >= count) return;
    sender.from = sender.count = count;
    this.lose();
  }

  /** Records that a sender has closed, and that all its events have arrived. */
  end(run: string): void {
    const now = this.#now();
    const sender = this.#senders.get(run);
    if (sender !== undefined) sender.end = { at: ++this.position, ms: now };
    for (const [other, { end }] of this.#senders) {
      if (end !== undefined && now - end.ms > this.keepMs) this.#senders.delete(other);
    }
  }

  /** Records that a server was lost without closing, or that its events had no stamps. */
  vanish(run: string | undefined): void {
    if (run !== undefined) this.#senders.delete(run);
    this.lose();
    this.#vanishedAt = this.position;
  }

  /** Records a loss of events, so that no client can resume from an earlier position. */
  lose(): void {
    this.floor = this.lostAt = ++this.position;
  }

  /** Returns the entries after a position, or `undefined` if some of them are missing. */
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
   * Returns the events that another server had not seen, or `undefined` if this server does not
   * have all of them.
   * @param mark a position from before the other server recorded its `progress`
   */
  beyond(progress: Progress, mark: number): EventEntry[] | undefined {
    if (this.#vanishedAt > mark || this.isBehind(progress)) return undefined;
    const seen = new Map(progress.map(([run, count]) => [run, count]));
    let missing = 0;
    for (const [run, { from, count, silentAt, end }] of this.#senders) {
      if (!seen.has(run)) {
        // The other server does not know this sender, whose older events may precede the client's
        // session.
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
