/**
 * Holds the messages that one end of a session has to send, until the other end has acknowledged
 * them.
 *
 *     flow ─ message, message ─┐                  acknowledged │ in flight │ to send again
 *     flow ─ message ──────────┼─ take turns ─▶ pieces ────────┴───────────┴──▶ cursor
 *     flow ─ message, … ───────┘
 *
 * A piece gets its sequence number when it is first sent. A message that is still queued has
 * therefore certainly not arrived, and can be recalled.
 * @module
 */
import { CONTROL_FLOW, stateClass } from "../../kernel/index.ts";
import { PIECE_HEADER_BYTES } from "./wire.ts";
import type { Piece } from "./wire.ts";

/**
 * The estimated memory that the objects of a message take in addition to its bytes. Counting this
 * overhead also limits the number of tiny messages.
 */
export const BOOKKEEPING_BYTES = 128;
/**
 * The send window, which is the number of unacknowledged bytes at which a sender waits. It allows
 * 10 MB per second at a round-trip time of 100 ms.
 */
const WINDOW_BYTES: number = 1 << 20;
/**
 * The number of flows per tenant. A flow number has 32 bits on the wire, and the top 8 bits are the
 * tenant's index.
 */
const FLOWS: number = 1 << 24;

/** A flow that never becomes empty compacts its array after this many slots have been consumed. */
const COMPACT_AT = 1024;

const NO_BYTES = new Uint8Array(0);

/** A message that has not been sent completely. */
export interface Posted {
  readonly tenant: number;
  readonly ticket: number;
  /** The message's sequence number in the session. */
  readonly order: number;
  /** The bytes that are not sent yet. */
  bytes: Uint8Array;
  isBegun: boolean;
}

/**
 * A piece that has been sent. An empty piece marks the end of a flush and carries the flush's
 * ticket.
 */
export interface SentPiece extends Piece {
  readonly tenant: number;
  readonly ticket: number;
}

interface Flow {
  readonly number: number;
  first: Posted;
  /** The messages after `first`, starting at the index `head`. Most flows have no such messages. */
  rest: (Posted | undefined)[] | undefined;
  head: number;
}

interface Flush {
  readonly tenant: number;
  readonly ticket: number;
  /** The `order` of the last message that was posted before the flush. */
  readonly order: number;
}

export class SendQueue {
  static {
    stateClass("SendQueue", this);
  }

  /** Flows with messages, in round-robin order. */
  private flows: Flow[] = [];
  private flushes: Flush[] = [];
  /** Pieces that are not acknowledged. */
  private sent: SentPiece[] = [];
  private sentBytes = 0;
  private posted = 0;
  acknowledged = 0;
  /** The number of pieces that precede the next piece to send. */
  cursor = 0;

  /** Whether pieces wait for an acknowledgement. */
  get isInFlight(): boolean {
    return this.sent.length > 0;
  }

  get isEmpty(): boolean {
    return this.sent.length === 0 && this.flows.length === 0 && this.flushes.length === 0;
  }

  /** Whether `take` has a piece to return. */
  get isReady(): boolean {
    if (this.cursor < this.acknowledged + this.sent.length) return true;
    return this.flows.length + this.flushes.length > 0 && this.sentBytes < WINDOW_BYTES;
  }

  post(tenant: number, flowOfTenant: number, ticket: number, bytes: Uint8Array): void {
    const order = ++this.posted;
    const posted = { tenant, ticket, order, bytes, isBegun: false };
    const number = tenant * FLOWS + flowOfTenant;
    const known = this.flowOf(number);
    if (known !== undefined) return void (known.rest ??= []).push(posted);
    const flow: Flow = { number, first: posted, rest: undefined, head: 0 };
    if (isControl(number)) this.flows.unshift(flow);
    else this.flows.push(flow);
  }

  flush(tenant: number, ticket: number): void {
    this.flushes.push({ tenant, ticket, order: this.posted });
  }

  /** Removes a message, if no piece of it has been sent. */
  recall(tenant: number, flowOfTenant: number, ticket: number): Posted | undefined {
    const flow = this.flowOf(tenant * FLOWS + flowOfTenant);
    if (flow === undefined) return undefined;
    const { first, rest = [], head } = flow;
    let at = head;
    let posted: Posted | undefined = first;
    while (posted !== undefined && posted.ticket < ticket) posted = rest[at++];
    if (posted?.ticket !== ticket || posted.isBegun) return undefined;
    if (posted === first) this.shift(flow);
    else {
      // Shift the preceding messages. There are few of them, because the oldest requests time out
      // first.
      rest.copyWithin(head + 1, head, at - 1);
      takeFromRest(flow);
    }
    return posted;
  }

  /** Removes the queued messages of a tenant, and returns their tickets. */
  abandon(tenant: number): number[] {
    const own = this.flows.filter(({ first }) => first.tenant === tenant);
    this.flows = this.flows.filter(({ first }) => first.tenant !== tenant);
    this.flushes = this.flushes.filter((flush) => flush.tenant !== tenant);
    const messages = own.flatMap(({ first, rest = [] }) => [first, rest].flat());
    return messages.flatMap((posted) => (posted?.ticket ? [posted.ticket] : []));
  }

  /**
   * Returns the pieces for the next frame. There is at least one piece, and the pieces and their
   * headers fit into the given number of bytes. Call this only if `isReady` is true.
   */
  take(capacity: number): SentPiece[] {
    const pieces: SentPiece[] = [];
    let left = capacity;
    do {
      const piece = this.sent[this.cursor - this.acknowledged] ?? this.takePiece(capacity);
      left -= PIECE_HEADER_BYTES + piece.bytes.length;
      if (left < 0) break;
      pieces.push(piece);
      this.cursor++;
    } while (this.isReady);
    return pieces;
  }

  /**
   * Records that the peer has received `count` pieces in total, and returns the newly acknowledged
   * pieces.
   */
  acknowledge(count: number): readonly SentPiece[] {
    const newlyAcked = count - this.acknowledged;
    if (newlyAcked <= 0 || newlyAcked > this.sent.length) return [];
    let pieces = this.sent;
    if (newlyAcked === pieces.length) this.sent = [];
    else pieces = pieces.splice(0, newlyAcked);
    for (const { bytes } of pieces) this.sentBytes -= BOOKKEEPING_BYTES + bytes.length;
    this.acknowledged = count;
    this.cursor = Math.max(this.cursor, count);
    return pieces;
  }

  /** Go-back-N: sends all unacknowledged pieces again. */
  rewind(): void {
    this.cursor = this.acknowledged;
  }

  private flowOf(number: number): Flow | undefined {
    for (const flow of this.flows) if (flow.number === number) return flow;
    return undefined;
  }

  /** Cuts the next piece, and keeps it for retransmission. */
  private takePiece(capacity: number): SentPiece {
    const piece = this.endOfFlush() ?? this.pieceOf(this.flows[0] as Flow, capacity);
    this.sent.push(piece);
    this.sentBytes += BOOKKEEPING_BYTES + piece.bytes.length;
    return piece;
  }

  private endOfFlush(): SentPiece | undefined {
    const flush = this.flushes[0];
    if (flush === undefined) return undefined;
    if (this.flows.some(({ first }) => first.order <= flush.order)) return undefined;
    this.flushes.shift();
    return { flow: 0, bytes: NO_BYTES, isLast: true, tenant: flush.tenant, ticket: flush.ticket };
  }

  private pieceOf(flow: Flow, capacity: number): SentPiece {
    const { first } = flow;
    const max = capacity - PIECE_HEADER_BYTES;
    const isLast = first.bytes.length <= max;
    const bytes = isLast ? first.bytes : first.bytes.subarray(0, max);
    if (isLast) this.shift(flow);
    else Object.assign(first, { bytes: first.bytes.subarray(max), isBegun: true });
    if (this.flows.length > 1 && this.flows[0] === flow && !isControl(flow.number)) {
      this.flows.push(this.flows.shift() as Flow);
    }
    return { flow: flow.number, bytes, isLast, tenant: first.tenant, ticket: 0 };
  }

  /** Removes the first message of a flow. */
  private shift(flow: Flow): void {
    const next = takeFromRest(flow);
    if (next !== undefined) flow.first = next;
    else if (this.flows.length === 1) this.flows.pop();
    else this.flows.splice(this.flows.indexOf(flow), 1);
  }
}

function isControl(number: number): boolean {
  return number % FLOWS === CONTROL_FLOW;
}

function takeFromRest(flow: Flow): Posted | undefined {
  const { rest } = flow;
  if (rest === undefined) return undefined;
  const posted = rest[flow.head];
  rest[flow.head++] = undefined;
  if (flow.head === rest.length) {
    flow.rest = undefined;
    flow.head = 0;
  } else if (flow.head >= COMPACT_AT && 2 * flow.head > rest.length) {
    flow.rest = rest.slice(flow.head);
    flow.head = 0;
  }
  return posted;
}
