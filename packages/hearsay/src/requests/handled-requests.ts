/**
 * Requests that this node's application is handling, also its requests to itself.
 *
 * An answer in parts can be `STREAM_WINDOW_BYTES` ahead of the program that reads it. Then the
 * handler waits.
 * @module
 */
import type { PeerId } from "../kernel/index.ts";
import { STREAM_WINDOW_BYTES } from "./own-requests.ts";
import type { RequestMessage } from "./wire.ts";

interface HandledRequest {
  readonly handling: number;
  readonly peer: PeerId;
  /** The id of the request at the asking node. */
  readonly id: number;
  readonly isStream: boolean;
  /** Bytes that the asking node can take; below 0 after a large part. */
  roomBytes: number;
}

export interface SavedHandledRequests {
  readonly rows: readonly Readonly<HandledRequest>[];
  readonly count: number;
}

export class HandledRequests {
  readonly #rows = new Map<number, HandledRequest>();
  readonly #byPeer = new Map<PeerId, Map<number, HandledRequest>>();
  #count = 0;

  get size(): number {
    return this.#rows.size;
  }

  /** Whether this node handles a request of this peer. */
  isAskedBy(peer: PeerId): boolean {
    return this.#byPeer.has(peer);
  }

  get(handling: number): Readonly<HandledRequest> | undefined {
    return this.#rows.get(handling);
  }

  /**
   * Adds a request. Returns its id here, or `undefined` if the asking node has already used its id.
   */
  add(peer: PeerId, { id, isStream }: RequestMessage): number | undefined {
    if (this.#byPeer.get(peer)?.has(id) === true) return undefined;
    const handling = ++this.#count;
    this.#insert({ handling, peer, id, isStream, roomBytes: STREAM_WINDOW_BYTES });
    return handling;
  }

  end(handling: number): void {
    const row = this.#rows.get(handling);
    if (row === undefined) return;
    this.#rows.delete(handling);
    const ofPeer = this.#byPeer.get(row.peer);
    ofPeer?.delete(row.id);
    if (ofPeer?.size === 0) this.#byPeer.delete(row.peer);
  }

  /** The asking node has cancelled a request. Returns its id here. */
  cancel(peer: PeerId, id: number): number | undefined {
    const handling = this.#byPeer.get(peer)?.get(id)?.handling;
    if (handling !== undefined) this.end(handling);
    return handling;
  }

  /** Removes all requests of a peer, and returns their ids here. */
  cancelAll(peer: PeerId): readonly number[] {
    const all = [...(this.#byPeer.get(peer)?.values() ?? [])].map(({ handling }) => handling);
    for (const handling of all) this.end(handling);
    return all;
  }

  /** Counts a part that is sent. Returns whether there is room for the next. */
  spend(handling: number, bytes: number): boolean {
    const row = this.#rows.get(handling);
    if (row === undefined) return false;
    row.roomBytes -= bytes;
    return row.roomBytes > 0;
  }

  /** The asking node has room again. Returns the id here if the handler was waiting for that. */
  makeRoom(peer: PeerId, id: number, bytes: number): number | undefined {
    const row = this.#byPeer.get(peer)?.get(id);
    if (row === undefined) return undefined;
    const hadRoom = row.roomBytes > 0;
    row.roomBytes = Math.min(row.roomBytes + bytes, STREAM_WINDOW_BYTES);
    return !hadRoom && row.roomBytes > 0 ? row.handling : undefined;
  }

  save(): SavedHandledRequests {
    const rows: HandledRequest[] = [];
    for (const row of this.#rows.values()) rows.push({ ...row });
    return { rows, count: this.#count };
  }

  restore({ rows, count }: SavedHandledRequests): void {
    for (const row of rows) this.#insert({ ...row });
    this.#count = count;
  }

  #insert(row: HandledRequest): void {
    this.#rows.set(row.handling, row);
    const ofPeer = this.#byPeer.get(row.peer) ?? new Map<number, HandledRequest>();
    this.#byPeer.set(row.peer, ofPeer.set(row.id, row));
  }
}
