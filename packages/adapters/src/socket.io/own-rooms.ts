/**
 * The rooms in which this server has clients, and which changes the others have not been sent yet.
 * @module
 */

/**
 * A server announces a room as one of so many keys. Rooms with the same key only cost needless
 * messages. Collisions are rare, and a key has at most eight digits in JSON.
 */
const MAX_ROOM_KEYS: number = 2 ** 24;

/** The ids that socket.io makes. Nearly all have a capital letter, and few names of rooms with this length have one. */
export const SOCKET_ID: RegExp = /^(?=.*[A-Z])[\w-]{20}$/u;

/** What has changed since the last announcement. */
export interface RoomChanges {
  readonly added: readonly number[];
  readonly removed: readonly number[];
}

interface Room {
  clients: number;
  readonly sinceMs: number;
  /** Servers whose message has made a client join, as `socketsJoin` does. */
  causes: Set<string> | undefined;
}

/** FNV-1a, folded. */
export function roomKey(namespace: string, room: string): number {
  const text = `${namespace}#${room}`;
  let hash = 0x81_1c_9d_c5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01_00_01_93);
  return (hash ^ (hash >>> 24)) & (MAX_ROOM_KEYS - 1);
}

export class OwnRooms {
  /** Grows with each room that gets its first client. */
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

  /** Whether one of these rooms has had clients since that time. */
  hadAny(keys: readonly number[], atMs: number): boolean {
    return keys.some((key) => (this.#rooms.get(key)?.sinceMs ?? Infinity) <= atMs);
  }

  /** Whether a message of this server has made a client join one of these rooms. */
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
