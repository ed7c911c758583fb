/**
 * What one end of a session has to send, until the other end has acknowledged it.
 *
 *     flow ─ message, message ─┐                  acknowledged │ in flight │ to send again
 *     flow ─ message ──────────┼─ take turns ─▶ pieces ────────┴───────────┴──▶ cursor
 *     flow ─ message, … ───────┘
 *
 * A piece gets its number when it is first sent. So a message that still waits has certainly not arrived, and can be taken back.
 * @module
 */
import { CONTROL_FLOW } from "../../kernel/index.ts";
import { PIECE_HEADER_BYTES } from "./wire.ts";
import type { Piece } from "./wire.ts";

/**
 * Memory of a message beside its bytes. Our estimate of its objects; it also limits the number of
 * tiny messages.
 */
export const BOOKKEEPING_BYTES = 128;
/**
 * The send window: unacknowledged bytes at which a sender waits. 10 MB a second at a round trip of
 * 100 ms.
 */
const WINDOW_BYTES: number = 1 << 20;
/**
 * Flows of one tenant. A flow's number on the wire has 32 bits, and the top 8 are the tenant's
 * index.
 */
const FLOWS: number = 1 << 24;

const NO_BYTES = new Uint8Array(0);

/** A message that has not been sent, or not wholly. */
export interface Posted {
  readonly tenant: number;
  readonly ticket: number;
  /** Its sequence number in the session. */
  readonly order: number;
  /** The bytes that are not sent yet. */
  bytes: Uint8Array;
  isBegun: boolean;
  next: Posted | undefined;
}

/** A piece without bytes is the end of a flush, and has its ticket. */
export interface SentPiece extends Piece {
  readonly tenant: number;
  readonly ticket: number;
}

interface Flow {
  readonly number: number;
  first: Posted;
  last: Posted;
}

interface Flush {
  readonly tenant: number;
  readonly ticket: number;
  /** `order` of the last message before it. */
  readonly order: number;
}

export interface SavedSendQueue {
  readonly flows: readonly (readonly [number: number, messages: readonly Posted[]])[];
  readonly flushes: readonly Flush[];
  readonly sent: readonly SentPiece[];
  readonly counts: readonly [posted: number, acknowledged: number, cursor: number];
}

export class SendQueue {
  /** Flows with messages, in round-robin order. */
  #flows: Flow[] = [];
  #flushes: Flush[] = [];
  /** Pieces that are not acknowledged. */
  #sent: SentPiece[] = [];
  #sentBytes = 0;
  #posted = 0;
  #acknowledged = 0;
  #cursor = 0;

  /** How many pieces come before the next one to send. */
  get cursor(): number {
    return this.#cursor;
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Whether pieces wait for an acknowledgement. */
  get isInFlight(): boolean {
    return this.#sent.length > 0;
  }

  get isEmpty(): boolean {
    return this.#sent.length === 0 && this.#flows.length === 0 && this.#flushes.length === 0;
  }

  /** Whether `take` has something. */
  get isReady(): boolean {
    if (this.#cursor < this.#acknowledged + this.#sent.length) return true;
    return this.#flows.length + this.#flushes.length > 0 && this.#sentBytes < WINDOW_BYTES;
  }

  post(tenant: number, flow: number, ticket: number, bytes: Uint8Array): void {
    const order = ++this.#posted;
    const posted = { tenant, ticket, order, bytes, isBegun: false, next: undefined };
    this.#append(tenant * FLOWS + flow, posted);
  }

  flush(tenant: number, ticket: number): void {
    this.#flushes.push({ tenant, ticket, order: this.#posted });
  }

  /** Removes a message, if no piece of it has been sent. */
  recall(tenant: number, flowOfTenant: number, ticket: number): Posted | undefined {
    const flow = this.#flowOf(tenant * FLOWS + flowOfTenant);
    let before: Posted | undefined;
    let posted = flow?.first;
    while (posted !== undefined && posted.ticket < ticket) [before, posted] = [posted, posted.next];
    if (flow === undefined || posted?.ticket !== ticket || posted.isBegun) return undefined;
    if (before === undefined) this.#shift(flow);
    else before.next = posted.next;
    if (before !== undefined && flow.last === posted) flow.last = before;
    return posted;
  }

  /** Removes the queued messages of a tenant, and returns their tickets. */
  abandon(tenant: number): number[] {
    const own = this.#flows.filter(({ first }) => first.tenant === tenant);
    this.#flows = this.#flows.filter(({ first }) => first.tenant !== tenant);
    this.#flushes = this.#flushes.filter((flush) => flush.tenant !== tenant);
    return own.flatMap(messagesOf).flatMap(({ ticket }) => (ticket === 0 ? [] : [ticket]));
  }

  /** The pieces of the next frame: at least one, and with their headers at most `room` bytes. Needs `isReady`. */
  take(room: number): SentPiece[] {
    const pieces: SentPiece[] = [];
    let left = room;
    do {
      const piece = this.#sent[this.#cursor - this.#acknowledged] ?? this.#cut(room);
      left -= PIECE_HEADER_BYTES + piece.bytes.length;
      if (left < 0) break;
      pieces.push(piece);
      this.#cursor++;
    } while (this.isReady);
    return pieces;
  }

  /** The next message as one piece, which is not kept. Needs `isReady`. */
  takeWhole(): SentPiece {
    const piece = this.#cut(Infinity);
    this.acknowledge(this.#acknowledged + 1);
    return piece;
  }

  /** The peer has received `count` pieces in total. Returns the newly acknowledged ones. */
  acknowledge(count: number): readonly SentPiece[] {
    const news = count - this.#acknowledged;
    if (news <= 0 || news > this.#sent.length) return [];
    let pieces = this.#sent;
    if (news === pieces.length) this.#sent = [];
    else pieces = pieces.splice(0, news);
    for (const { bytes } of pieces) this.#sentBytes -= BOOKKEEPING_BYTES + bytes.length;
    this.#acknowledged = count;
    this.#cursor = Math.max(this.#cursor, count);
    return pieces;
  }

  /** Go-back-N: sends all unacknowledged pieces again. */
  rewind(): void {
    this.#cursor = this.#acknowledged;
  }

  save(): SavedSendQueue {
    const flows = this.#flows.map((flow) => {
      const messages = messagesOf(flow).map((posted) => Object.assign({}, posted, UNLINKED));
      return [flow.number, messages] as const;
    });
    const counts = [this.#posted, this.#acknowledged, this.#cursor] as const;
    return { flows, flushes: [...this.#flushes], sent: [...this.#sent], counts };
  }

  restore({ flows, flushes, sent, counts }: SavedSendQueue): void {
    for (const [number, messages] of flows) {
      for (const posted of messages) this.#append(number, { ...posted, ...UNLINKED });
    }
    this.#flows = flows.map(([number]) => this.#flowOf(number) as Flow);
    this.#flushes = [...flushes];
    this.#sent = [...sent];
    for (const { bytes } of sent) this.#sentBytes += BOOKKEEPING_BYTES + bytes.length;
    [this.#posted, this.#acknowledged, this.#cursor] = counts;
  }

  #flowOf(number: number): Flow | undefined {
    for (const flow of this.#flows) if (flow.number === number) return flow;
    return undefined;
  }

  #append(number: number, posted: Posted): void {
    const flow = this.#flowOf(number);
    if (flow !== undefined) flow.last = flow.last.next = posted;
    else if (isControl(number)) this.#flows.unshift({ number, first: posted, last: posted });
    else this.#flows.push({ number, first: posted, last: posted });
  }

  /** Cuts the next piece, and keeps it for retransmission. */
  #cut(room: number): SentPiece {
    const piece = this.#endOfFlush() ?? this.#pieceOf(this.#flows[0] as Flow, room);
    this.#sent.push(piece);
    this.#sentBytes += BOOKKEEPING_BYTES + piece.bytes.length;
    return piece;
  }

  #endOfFlush(): SentPiece | undefined {
    const flush = this.#flushes[0];
    if (flush === undefined) return undefined;
    if (this.#flows.some(({ first }) => first.order <= flush.order)) return undefined;
    this.#flushes.shift();
    return { flow: 0, bytes: NO_BYTES, isLast: true, tenant: flush.tenant, ticket: flush.ticket };
  }

  #pieceOf(flow: Flow, room: number): SentPiece {
    const { first } = flow;
    const most = room - PIECE_HEADER_BYTES;
    const isLast = first.bytes.length <= most;
    const bytes = isLast ? first.bytes : first.bytes.subarray(0, most);
    if (isLast) this.#shift(flow);
    else Object.assign(first, { bytes: first.bytes.subarray(most), isBegun: true });
    if (this.#flows.length > 1 && this.#flows[0] === flow && !isControl(flow.number)) {
      this.#flows.push(this.#flows.shift() as Flow);
    }
    return { flow: flow.number, bytes, isLast, tenant: first.tenant, ticket: 0 };
  }

  /** Removes the first message of a flow. */
  #shift(flow: Flow): void {
    if (flow.first.next !== undefined) flow.first = flow.first.next;
    else if (this.#flows.length === 1) this.#flows.pop();
    else this.#flows.splice(this.#flows.indexOf(flow), 1);
  }
}

const UNLINKED = { next: undefined };

function isControl(number: number): boolean {
  return number % FLOWS === CONTROL_FLOW;
}

function messagesOf(flow: Flow): Posted[] {
  const messages: Posted[] = [];
  for (let posted: Posted | undefined = flow.first; posted; posted = posted.next) {
    messages.push(posted);
  }
  return messages;
}
