/**
 * The requests of this node that wait for an answer.
 *
 *     waiting ──answer, refusal, end──▶ done
 *        │  └─part─▶ the application reads it; the time limit is paused meanwhile
 *        └─timeout, cancel, the member is gone─▶ given up
 *
 * @module
 */
import { Deadlines, later } from "../kernel/index.ts";
import type { Instant, PeerId } from "../kernel/index.ts";
import { roomFor } from "./lanes.ts";
import type { AnswerPart } from "./wire.ts";

/** Bytes of an answer in parts that may be under way, or wait for the application. */
export const STREAM_WINDOW_BYTES: number = 256 << 10;

interface OwnRequest {
  readonly id: number;
  readonly peer: PeerId;
  readonly isStream: boolean;
  readonly timeoutMs: number;
  /** Whether it was sent, so that the handler may run. */
  isSent: boolean;
  /** Bytes of parts that the application has not read. */
  untakenBytes: number;
  /** Bytes that it has read, and that the other side does not know of yet. */
  takenBytes: number;
}

export interface SavedOwnRequests {
  readonly rows: readonly Readonly<OwnRequest>[];
  readonly deadlines: readonly (readonly [id: number, at: Instant])[];
}

export class OwnRequests {
  readonly #rows = new Map<number, OwnRequest>();
  readonly #byPeer = new Map<PeerId, Set<number>>();
  readonly #deadlines = new Deadlines<number>();

  get size(): number {
    return this.#rows.size;
  }

  get deadline(): Instant {
    return this.#deadlines.next;
  }

  has(id: number): boolean {
    return this.#rows.has(id);
  }

  get(id: number): Readonly<OwnRequest> | undefined {
    return this.#rows.get(id);
  }

  /** The request is sent. */
  sent(id: number): void {
    const row = this.#rows.get(id);
    if (row !== undefined) row.isSent = true;
  }

  /** Whether a request to this peer is open. */
  isAsking(peer: PeerId): boolean {
    return this.#byPeer.has(peer);
  }

  /** The open requests to a peer, the oldest first. */
  of(peer: PeerId): readonly Readonly<OwnRequest>[] {
    return [...(this.#byPeer.get(peer) ?? [])].map((id) => this.#rows.get(id) as OwnRequest);
  }

  add(row: Pick<OwnRequest, "id" | "peer" | "isStream" | "timeoutMs">, now: Instant): void {
    this.#insert({ ...row, isSent: false, untakenBytes: 0, takenBytes: 0 });
    this.#deadlines.set(row.id, later(now, row.timeoutMs));
  }

  /** Ends a request. Returns false if it had ended already, or was sent to another member. */
  end(id: number, peer: PeerId): boolean {
    const row = this.#rows.get(id);
    if (row === undefined || row.peer !== peer) return false;
    this.#rows.delete(id);
    this.#deadlines.delete(id);
    const ofPeer = this.#byPeer.get(peer);
    ofPeer?.delete(id);
    if (ofPeer?.size === 0) this.#byPeer.delete(peer);
    return true;
  }

  /** Counts a received part. Returns false if it was not requested, or is beyond the limit. */
  receive(part: AnswerPart, peer: PeerId): boolean {
    const row = this.#rows.get(part.id);
    if (row === undefined || row.peer !== peer || !row.isStream) return false;
    if (row.untakenBytes >= STREAM_WINDOW_BYTES) return false;
    row.untakenBytes += roomFor(part);
    this.#deadlines.delete(part.id);
    return true;
  }

  /**
   * The application has read a part. Returns the number of bytes to report to the other side, if
   * any.
   */
  take(id: number, bytes: number, now: Instant): number {
    const row = this.#rows.get(id);
    if (row === undefined) return 0;
    row.untakenBytes -= bytes;
    row.takenBytes += bytes;
    if (row.untakenBytes <= 0) this.#deadlines.set(id, later(now, row.timeoutMs));
    if (row.takenBytes < STREAM_WINDOW_BYTES / 2 && row.untakenBytes > 0) return 0;
    const taken = row.takenBytes;
    row.takenBytes = 0;
    return taken;
  }

  /** A request whose time is over, if there is one. It stays open. */
  takeDue(now: Instant): number | undefined {
    return this.#deadlines.takeDue(now);
  }

  save(): SavedOwnRequests {
    const rows: OwnRequest[] = [];
    for (const row of this.#rows.values()) rows.push({ ...row });
    return { rows, deadlines: this.#deadlines.entries() };
  }

  restore({ rows, deadlines }: SavedOwnRequests): void {
    for (const row of rows) this.#insert({ ...row });
    for (const [id, at] of deadlines) this.#deadlines.set(id, at);
  }

  #insert(row: OwnRequest): void {
    this.#rows.set(row.id, row);
    const ofPeer = this.#byPeer.get(row.peer) ?? new Set();
    this.#byPeer.set(row.peer, ofPeer.add(row.id));
  }
}
