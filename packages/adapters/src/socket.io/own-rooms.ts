/**
 * Tracks the rooms in which this server has clients, and the changes that have not been announced
 * to the other servers yet.
 * @module
 */

/**
 * The number of distinct keys to which a socket.io server hashes its rooms when it announces them.
 * A collision only causes unnecessary messages. At this size collisions are rare, and a key has at
 * most eight digits in JSON.
 */
const MAX_ROOM_KEYS: number = 2 ** 24;

/**
 * Matches the ids that socket.io generates. Nearly all ids contain a capital letter, which few room
 * names of this length do.
 */
export const SOCKET_ID: RegExp = /^(?=.*[A-Z])[\w-]{20}$/u;

/** The rooms that were added or removed since the last announcement. */
export interface RoomChanges {
  readonly added: readonly number[];
  readonly removed: readonly number[];
}

interface Room {
  clients: number;
  readonly sinceMs: number;
  /** The servers whose messages made a client join this room, as `socketsJoin` does. */
  causes: Set<string> | undefined;
}

/** Hashes a room with FNV-1a, XOR-folded to 24 bits. */
export function roomKey(namespace: string, room: string): number {
  const text = `${namespace}#${room}`;
  let hash = 0x81_1c_9d_c5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01_00_01_93);
  return (hash ^ (hash >>> 24)) & (MAX_ROOM_KEYS - 1);
}

export class OwnRooms {
  /** The version of the room list. It increases whenever a room gets its first client. */
  version = 1;
  readonly #rooms = new Map<number, Room>();
  readonly #changed = new Set<number>();

  get keys(): number[] {
    return [...this.#rooms.keys()];
  }

  get hasChanges(): boolean {
    return this.#changed.size > 0;
  }

  join(key: number, nowMs: number, cause: string | undefined): void {
    const room = this.#rooms.get(key) ?? { clients: 0, sinceMs: nowMs, causes: undefined };
    if (cause !== undefined) (room.causes ??= new Set()).add(cause);
    if (room.clients++ > 0) return;
    this.#rooms.set(key, room);
    this.#changed.add(key);
    this.version++;
  }

  leave(key: number): void {
    const room = this.#rooms.get(key);
    if (room === undefined || --room.clients > 0) return;
    this.#rooms.delete(key);
    this.#changed.add(key);
  }

  /** Returns whether any of these rooms has had clients since `atMs` or earlier. */
  hadAny(keys: readonly number[], atMs: number): boolean {
    return keys.some((key) => (this.#rooms.get(key)?.sinceMs ?? Infinity) <= atMs);
  }

  /** Returns whether a message from `server` made a client join any of these rooms. */
  isCausedBy(keys: readonly number[], server: string): boolean {
    return keys.some((key) => this.#rooms.get(key)?.causes?.has(server));
  }

  takeChanges(): RoomChanges {
    const changed = [...this.#changed];
    this.#changed.clear();
    return {
      added: changed.filter((key) => this.#rooms.has(key)),
      removed: changed.filter((key) => !this.#rooms.has(key)),
    };
  }
}
