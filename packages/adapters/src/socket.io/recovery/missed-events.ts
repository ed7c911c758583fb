/**
 * Determines which events a client has missed, given its session and the offset of the last event
 * that it received.
 * @module
 */
import type { Entry, EventEntry } from "./journal.ts";

/**
 * The state of a disconnected socket. Positions refer to the journal of the server to which the
 * socket was connected.
 */
export interface Session {
  readonly nsp: string;
  readonly sid: string;
  readonly pid: string;
  /** The socket's rooms at the time of the disconnection. */
  readonly rooms: readonly string[];
  /** The encoded `socket.data`. */
  readonly data: Uint8Array;
  readonly run: string;
  /** The journal positions at which the socket connected (`since`) and disconnected (`until`). */
  readonly since: number;
  readonly until: number;
  /** The client's offset when it connected. */
  readonly first: string | undefined;
  /**
   * The offset of the last event that was sent to the client, unless events were lost afterwards.
   */
  readonly last: string | undefined;
}

/**
 * Returns the offset string that the socket.io client receives at the end of an event, and presents
 * when it reconnects.
 */
export function offsetOf(run: string, position: number): string {
  return `${run}~${position.toString(36)}`;
}

/**
 * Returns whether a value has the format of an offset. The client treats any string at the end of
 * an event as an offset, even in a volatile event.
 */
export function isOffset(value: unknown): value is string {
  return typeof value === "string" && /^[\w-]{8}~[\da-z]{1,11}$/u.test(value);
}

/**
 * Returns the position after which the client has missed events, or `undefined` if the offset
 * belongs to another session.
 */
export function startOf(session: Session, offset: string): number | undefined {
  const { run, since, until, first, last } = session;
  // An idle client is up to date, however old its last event is.
  if (offset === last) return until;
  if (offset === first) return since;
  const position = Number.parseInt(offset.slice(run.length + 1), 36);
  const isOwn = offset === offsetOf(run, position) && position >= since && position <= until;
  return isOwn ? position : undefined;
}

/**
 * Returns the events in `entries` that were addressed to this socket, based on the socket's rooms
 * at the time of each event.
 */
export function eventsFor(
  { nsp, sid, rooms: lastRooms }: Pick<Session, "nsp" | "sid" | "rooms">,
  entries: readonly Entry[],
): EventEntry[] {
  const rooms = new Set(lastRooms);
  const isIn = (room: string): boolean => rooms.has(room);
  const events: EventEntry[] = [];
  for (const entry of entries.toReversed()) {
    if (!("sid" in entry)) {
      const isSelected = entry.rooms.length === 0 || entry.rooms.some(isIn);
      if (entry.nsp === nsp && isSelected && !entry.except.some(isIn)) events.push(entry);
    } else if (entry.sid === sid) {
      if (entry.hasJoined) rooms.delete(entry.room);
      else rooms.add(entry.room);
    }
  }
  return events.reverse();
}

/** Returns the entries that any of these sessions may need. */
export function entriesFor(sessions: readonly Session[], entries: readonly Entry[]): Entry[] {
  const sids = new Set(sessions.map(({ sid }) => sid));
  const rooms = new Set(sessions.flatMap((session) => session.rooms));
  for (const entry of entries) if ("sid" in entry && sids.has(entry.sid)) rooms.add(entry.room);
  const isWanted = (room: string): boolean => rooms.has(room);
  return entries.filter((entry) =>
    "sid" in entry ? sids.has(entry.sid) : entry.rooms.length === 0 || entry.rooms.some(isWanted),
  );
}
