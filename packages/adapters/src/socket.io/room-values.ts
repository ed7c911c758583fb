/**
 * What a room channel sends: frames as bytes, and room updates as JSON.
 * @module
 */
import type { RoomChanges } from "./own-rooms.ts";

/** The first announcement after `up` has all rooms. */
export interface Announcement extends RoomChanges {
  readonly type: "rooms";
  readonly version: number;
}

interface Confirmation {
  readonly type: "confirmed";
  readonly version: number;
  /** A server whose new rooms are older than `ageMs` may have missed messages. */
  readonly forgotten?: { readonly ageMs: number; readonly keys: readonly number[] } | undefined;
}

/** A server has the socket with this id, or has it no longer. */
interface SocketUpdate {
  readonly type: "socket";
  readonly id: string;
  readonly isHere: boolean;
}

/** `null` means nothing. */
export type Value = Uint8Array | Announcement | Confirmation | SocketUpdate | null;
