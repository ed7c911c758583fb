/**
 * Which events a client has missed, given its session and the offset of the last event that it got.
 * @module
 */
import type { Entry, EventEntry } from "./journal.ts";

/** A disconnected socket. Positions are those of the server to which it was connected. */
export interface Session {
  readonly nsp: string;
  readonly sid: string;
  readonly pid: string;
  /** At the disconnection. */
  readonly rooms: readonly string[];
  /** The encoded `socket.data`. */
  readonly data: Uint8Array;
  readonly run: string;
  /** The positions of its connection and its disconnection. */
  readonly since: number;
  readonly until: number;
  /** The client's offset when it connected. */
  readonly first: string | undefined;
  /** The offset of the last event that it was sent, unless events were lost afterwards. */
  readonly last: string | undefined;
}

/** The string that socket.io's client finds at the end of an event, and presents when it reconnects. */
export function offsetOf(run: string, position: number): string {
  return `${run}~${position.toString(36)}`;
}

/** The client takes any string at the end of an event for an offset, also that of a volatile event. */
export function isOffset(value: unknown): value is string {
  return typeof value === "string" && /^[\w-]{8}~[\da-z]{1,11}$/u.test(value);
}

/** The position after which the client has missed events; `undefined` for an offset of another session. */
export function startOf(session: Session, offset: string): number | undefined {
  const { run, since, until, first, last } = session;
  // An idle client is up to date, however old its last event is.
  if (offset === last) return until;
  if (offset === first) return since;
  const position = Number.parseInt(offset.slice(run.length + 1), 36);
  const isOwn = offset === offsetOf(run, position) && position >= since && position <= until;
  return isOwn ? position : undefined;
}

/** The events among `entries` that were for this socket, by the rooms that it had at the time of each. */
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

/** Leaves out the entries that none of these sessions can need. */
export function entriesFor(sessions: readonly Session[], entries: readonly Entry[]): Entry[] {
  const sids = new Set(sessions.map(({ sid }) => sid));
  const rooms = new Set(sessions.flatMap((session) => session.rooms));
  for (const entry of entries) if ("sid" in entry && sids.has(entry.sid)) rooms.add(entry.room);
  const isWanted = (room: string): boolean => rooms.has(room);
  return entries.filter((entry) =>
    "sid" in entry ? sids.has(entry.sid) : entry.rooms.length === 0 || entry.rooms.some(isWanted),
  );
}
