/**
 * The sessions of disconnected clients that this server holds: its own sessions, and those adopted
 * from servers that have shut down. Each session exists on only one server, and the first claim
 * removes it.
 * @module
 */
import { entriesAfter, sizeOf } from "./journal.ts";
import type { Entry, EventEntry, Journal } from "./journal.ts";
import { entriesFor, eventsFor, startOf } from "./missed-events.ts";
import type { Session } from "./missed-events.ts";

/**
 * The bytes of sessions that a socket.io server keeps for connection state recovery, including the
 * events that came with sessions adopted from other servers. Beyond the limit, the server forgets
 * the oldest sessions. The sessions and the server's recent events must fit into one channel
 * message together.
 */
const MAX_SESSION_BYTES: number = 32 << 20;
/**
 * The estimated memory overhead of a session, in addition to its data, and of each of its rooms.
 */
const SESSION_BYTES = 640;
const ROOM_BYTES = 48;

/** The sessions of one server, with all journal entries that their clients may have missed. */
export interface Archive {
  /** `entries` is complete after this position in the original server's journal. */
  readonly floor: number;
  readonly entries: readonly Entry[];
  readonly sessions: readonly (readonly [session: Session, leftMs: number])[];
}

/** An archive that this server has adopted. */
interface History {
  readonly floor: number;
  readonly entries: readonly Entry[];
  /** This server's journal continues `entries` after this position. */
  readonly continuesAt: number;
  readonly bytes: number;
  users: number;
}

interface Saved {
  readonly session: Session;
  readonly expiresMs: number;
  /** The adopted history, or `undefined` if the socket was connected to this server. */
  readonly history: History | undefined;
}

export class SavedSessions {
  readonly #journal: Journal;
  readonly #now: () => number;
  /** The sessions, indexed by private id and ordered from oldest to newest. */
  readonly #saved = new Map<string, Saved>();
  #bytes = 0;

  constructor(journal: Journal, now: () => number) {
    this.#journal = journal;
    this.#now = now;
  }

  get isEmpty(): boolean {
    return this.#saved.size === 0;
  }

  save(session: Session, leftMs: number): void {
    this.#add(session, leftMs, undefined);
    this.#trim();
  }

  /** Removes a session, and returns it with the events that its client has missed until now. */
  take(nsp: string, pid: string, offset: string): [Session, EventEntry[]] | undefined {
    const saved = this.#saved.get(pid);
    if (saved?.session.nsp !== nsp) return undefined;
    this.#remove(pid);
    const { session, history, expiresMs } = saved;
    const start = startOf(session, offset);
    if (start === undefined || expiresMs < this.#now()) return undefined;
    const entries = this.#entriesOf(history, start);
    return entries && [session, eventsFor(session, entries)];
  }

  /** Removes all sessions, for another server to adopt. */
  takeAll(): Archive[] {
    const now = this.#now();
    const groups = new Map<History | undefined, [Session, number][]>();
    for (const [pid, { session, expiresMs, history }] of this.#saved) {
      this.#remove(pid);
      const group = groups.get(history) ?? [];
      if (expiresMs < now) continue;
      group.push([session, expiresMs - now]);
      groups.set(history, group);
    }
    const archives: Archive[] = [];
    let bytes = 0;
    // This server's own sessions come first, because their clients are about to reconnect.
    for (const history of new Set([undefined, ...groups.keys()])) {
      const sessions = groups.get(history);
      const { floor } = history ?? this.#journal;
      const all = sessions && this.#entriesOf(history, floor);
      if (sessions === undefined || all === undefined) continue;
      const entries = entriesFor(
        sessions.map(([session]) => session),
        all,
      );
      bytes += bytesOf(entries);
      if (bytes <= MAX_SESSION_BYTES) archives.push({ floor, entries, sessions });
    }
    return archives;
  }

  /** @param later the events that the archive's server had not seen yet */
  adopt({ floor, entries: own, sessions }: Archive, later: readonly EventEntry[]): void {
    const entries = [...own.map(withPlainBytes), ...appended(later)];
    const continuesAt = this.#journal.position;
    const history = { floor, entries, continuesAt, bytes: bytesOf(entries), users: 0 };
    for (const [session, leftMs] of sessions) this.#add(session, leftMs, history);
    this.#trim();
  }

  #entriesOf(history: History | undefined, start: number): Entry[] | undefined {
    if (history === undefined) return this.#journal.after(start);
    const later = start < history.floor ? undefined : this.#journal.after(history.continuesAt);
    return later && [...entriesAfter(history.entries, start), ...appended(later)];
  }

  #add(session: Session, leftMs: number, history: History | undefined): void {
    this.#remove(session.pid);
    this.#saved.set(session.pid, { session, expiresMs: this.#now() + leftMs, history });
    this.#bytes += sessionBytes(session);
    if (history !== undefined && history.users++ === 0) this.#bytes += history.bytes;
  }

  #remove(pid: string): void {
    const saved = this.#saved.get(pid);
    if (saved === undefined) return;
    const { session, history } = saved;
    this.#saved.delete(pid);
    this.#bytes -= sessionBytes(session);
    if (history !== undefined && --history.users === 0) this.#bytes -= history.bytes;
  }

  #trim(): void {
    const now = this.#now();
    for (const [pid, { expiresMs }] of this.#saved) {
      if (expiresMs >= now && this.#bytes <= MAX_SESSION_BYTES) return;
      this.#remove(pid);
    }
  }
}

/**
 * Returns the stamped events in `entries`, with a position that sorts after every position of
 * another server.
 */
function appended(entries: readonly Entry[]): EventEntry[] {
  return entries.flatMap((entry) =>
    "sid" in entry || entry.stamp === undefined ? [] : { ...entry, at: Number.MAX_SAFE_INTEGER },
  );
}

/**
 * Converts a `Buffer` to a `Uint8Array` for the next transfer, because `JSON.stringify` would first
 * turn a `Buffer` into an array of numbers.
 */
function withPlainBytes(entry: Entry): Entry {
  return "sid" in entry ? entry : { ...entry, bytes: new Uint8Array(entry.bytes) };
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
}

function sessionBytes({ rooms, data }: Session): number {
  return rooms.reduce((sum, room) => sum + ROOM_BYTES + room.length, SESSION_BYTES + data.length);
}
