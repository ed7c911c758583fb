/**
 * The messages of a room channel: frames as bytes, and room updates as JSON.
 * @module
 */
import type { RoomChanges } from "./own-rooms.ts";

/** An update of a server's room list. The first announcement after `up` lists all rooms. */
export interface Announcement extends RoomChanges {
  readonly type: "rooms";
  readonly version: number;
}

interface Confirmation {
  readonly type: "confirmed";
  readonly version: number;
  /**
   * The age of the latest withheld message that was discarded. If one of the rooms in `keys` has
   * had clients for at least `ageMs`, those clients may have missed messages.
   */
  readonly forgotten?: { readonly ageMs: number; readonly keys: readonly number[] } | undefined;
}

/** Reports whether the sender has the socket with this id. */
interface SocketUpdate {
  readonly type: "socket";
  readonly id: string;
  readonly isHere: boolean;
}

/** A message on the channel. The receiver ignores `null`. */
export type Value = Uint8Array | Announcement | Confirmation | SocketUpdate | null;
