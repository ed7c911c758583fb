/**
 * Transfers state over streams when a node lacks more than fits into packets, typically after a
 * join.
 *
 *     dialer  ── pull: all digests ──▶  acceptor
 *             ◀── ack2: the state that the dialer lacks, in pieces, with back-pressure
 *
 * A node has at most one outgoing stream at a time, and serves a few incoming streams.
 * @module
 */
import { DecodeError, later, LazyMap } from "../../../core/kernel/index.ts";
import type { Address, ExchangeId, Instant, TenantEffects } from "../../../core/kernel/index.ts";
import { wholeDeltas } from "./delta-packing.ts";
import type { PeerLag } from "./delta-packing.ts";
import { ALL_OWNERS, compareWithTable, lagOf } from "./digest-comparison.ts";
import { entryBytes } from "./owner-state.ts";
import { framed, FrameInbox } from "./frames.ts";
import type { StateTable } from "./state-table.ts";
import { STATE_ACK2, PULL } from "./wire.ts";
import type { StateAck2, StateDigest, OwnerDelta, StateMessage } from "./wire.ts";

/**
 * The number of state streams that a node serves at the same time, so that many concurrent joins do
 * not overload it. Further streams are refused (`tooManyStateStreams`), and their requesters try
 * again.
 */
const MAX_ANSWERED = 4;
/**
 * The pause between the end of an outgoing stream and the next dial. It equals the default gossip
 * interval.
 */
const PAUSE_MS = 1000;
/**
 * The approximate size of one piece of a response, which equals one read from a socket. An owner's
 * whole state is never split, so a piece can be larger.
 */
const PIECE_BYTES = 65_536;
/**
 * The size of a request on a state stream, which is enough for the digests of 65,536 owners. A
 * larger request aborts the stream (`malformedStateStream`).
 */
const MAX_REQUEST_BYTES = 4 << 20;

type Effects = TenantEffects<StateMessage>;

type DeltaHandler = (deltas: readonly OwnerDelta[], now: Instant, effects: Effects) => void;

interface Answering {
  readonly inbox: FrameInbox;
  /**
   * The peer's versions of the owners that remain to be sent, or `undefined` before its request.
   */
  lags: StateDigest[] | undefined;
  /** The remaining pieces of the owner whose state is being sent. */
  pieces: OwnerDelta[][];
}

interface Asking {
  readonly exchange: ExchangeId;
  readonly inbox: FrameInbox;
}

export class StateStreams {
  readonly #table: StateTable;
  readonly #maxOwnerBytes: number;
  readonly #take: DeltaHandler;
  private readonly answering = new LazyMap<ExchangeId, Answering>();
  private asking: Asking | undefined;
  private count = 0;
  private notBefore: Instant = 0 as Instant;

  constructor(table: StateTable, maxOwnerBytes: number, take: DeltaHandler) {
    this.#table = table;
    this.#maxOwnerBytes = maxOwnerBytes;
    this.#take = take;
  }

  /** Requests all missing state, unless a stream is open or has just ended. */
  ask(to: Address, now: Instant, effects: Effects): void {
    if (this.asking !== undefined || now < this.notBefore) return;
    const exchange = ++this.count as ExchangeId;
    this.asking = { exchange, inbox: new FrameInbox() };
    effects.dial(exchange, to);
  }

  opened(exchange: ExchangeId, effects: Effects): void {
    if (exchange !== this.asking?.exchange) return;
    effects.write(exchange, framed(PULL, { type: "pull", digests: this.#table.allDigests() }));
    effects.finish(exchange);
  }

  accepted(exchange: ExchangeId, effects: Effects): void {
    if (this.answering.size >= MAX_ANSWERED) {
      effects.drop("tooManyStateStreams");
      return effects.abort(exchange);
    }
    this.answering.set(exchange, newAnswering());
  }

  chunk(exchange: ExchangeId, bytes: Uint8Array, now: Instant, effects: Effects): void {
    try {
      if (exchange === this.asking?.exchange) {
        const maxBytes = 2 * (this.#maxOwnerBytes + PIECE_BYTES);
        for (const { deltas } of this.asking.inbox.push(bytes, STATE_ACK2, maxBytes)) {
          this.#take(deltas, now, effects);
        }
        return;
      }
      const answering = this.answering.get(exchange);
      if (answering === undefined || answering.lags !== undefined) return;
      const [pull] = answering.inbox.push(bytes, PULL, MAX_REQUEST_BYTES);
      if (pull === undefined) return;
      answering.lags = compareWithTable(this.#table, pull.digests, ALL_OWNERS).lags.map(
        peerDigestOf,
      );
      this.writable(exchange, now, effects);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      effects.drop("malformedStateStream");
      effects.abort(exchange);
      this.over(exchange, now);
    }
  }

  /** Called when the previous piece was written. Sends the next piece, or ends the stream. */
  writable(exchange: ExchangeId, now: Instant, effects: Effects): void {
    const answering = this.answering.get(exchange);
    if (answering?.lags === undefined) return;
    const deltas: OwnerDelta[] = [];
    let bytes = 0;
    while (bytes < PIECE_BYTES) {
      const piece = this.#nextPiece(answering, now);
      if (piece === undefined) break;
      for (const delta of piece) {
        deltas.push(delta);
        for (const entry of delta.entries) bytes += entryBytes(entry);
      }
    }
    if (deltas.length > 0) {
      const ack2: StateAck2 = { type: "ack2", wants: [], deltas, stream: false };
      return effects.write(exchange, framed(STATE_ACK2, ack2));
    }
    this.answering.delete(exchange);
    effects.finish(exchange);
  }

  /** Called when a stream has ended or failed. */
  over(exchange: ExchangeId, now: Instant): void {
    if (exchange !== this.asking?.exchange) return;
    this.asking = undefined;
    this.notBefore = later(now, PAUSE_MS);
  }

  failed(exchange: ExchangeId, now: Instant): void {
    this.answering.delete(exchange);
    this.over(exchange, now);
  }

  #nextPiece(answering: Answering, now: Instant): OwnerDelta[] | undefined {
    for (;;) {
      const piece = answering.pieces.shift();
      if (piece !== undefined) return piece;
      const digest = answering.lags?.pop();
      if (digest === undefined) return undefined;
      const lag = lagOf(this.#table, digest);
      if (lag !== undefined) answering.pieces = wholeDeltas(lag, PIECE_BYTES, now);
    }
  }
}

function newAnswering(): Answering {
  return { inbox: new FrameInbox(), lags: undefined, pieces: [] };
}

/**
 * Returns the peer's digest of an owner. A stream stores the digest and not the state, because the
 * state may be deleted in the meantime.
 */
function peerDigestOf({ state: { owner, generation }, from }: PeerLag): StateDigest {
  return { owner, generation, version: from };
}
