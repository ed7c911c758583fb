/**
 * Comparisons that do not fit packets: one stream each, messages in turn until one side has no
 * answer.
 *
 *     dialed     ── dial, message ──▶   ◀── answer ──   ── message ──▶   ◀── end     end ──▶
 *     accepted                                                           has no answer
 *
 * A side without an answer ends the stream, and then so does the other. A node opens no second stream about a store to a
 * node while the first is in use: both would carry the same, and hold each other up.
 * @module
 */
import { NO_BYTES, StreamReader } from "../codec/index.ts";
import type { Reader } from "../codec/index.ts";
import { DecodeError } from "../kernel/index.ts";
import type { Address, ExchangeId, ExchangeInput, TenantEffects } from "../kernel/index.ts";
import { readFrame, storeOfFrame, streamFrame } from "./wire.ts";
import type { AntiEntropyMessage, Talk } from "./messages.ts";

/** Handles a message, and returns its answer, if any. */
export type Answer = (message: AntiEntropyMessage) => AntiEntropyMessage | undefined;

export interface ComparisonStreamLimits {
  readonly maxStreams: number;
  readonly maxWordsBytes: number;
}

export interface SavedComparisonStreams {
  readonly dialed: number;
  readonly rows: readonly {
    readonly id: ExchangeId;
    readonly bytes: Uint8Array;
    readonly finished: boolean;
    readonly store: string | undefined;
    readonly to: Address | undefined;
    readonly messages: number;
  }[];
}

/** A stream that a store is compared over. */
export interface StreamedComparison {
  readonly store: string;
  /** Whether this node has answered in it, and can answer again. */
  readonly continues: boolean;
}

interface Row {
  readonly reader: StreamReader;
  finished: boolean;
  /** What the comparison is about, once that is known. */
  store: string | undefined;
  /** Where it was dialed. */
  to: Address | undefined;
  /** Messages that were read. */
  messages: number;
}

type Effects = TenantEffects<AntiEntropyMessage>;

/** Bytes of a frame around its message. */
const FRAME_BYTES = 4;

export class ComparisonStreams {
  readonly #limits: ComparisonStreamLimits;
  readonly #rows = new Map<ExchangeId, Row>();
  readonly #readFrame: (reader: Reader) => AntiEntropyMessage;
  #dialed = 0;
  readonly #open = { dialed: 0, accepted: 0 };

  constructor(limits: ComparisonStreamLimits) {
    this.#limits = limits;
    this.#readFrame = (reader) => readFrame(reader, limits.maxWordsBytes);
  }

  /** Opens a stream and sends the first message; false if there are too many already. */
  dial(to: Address, message: Talk, effects: Effects): boolean {
    const store = message.parts[0]?.store;
    if (store !== undefined && this.isComparing(store, to)) {
      effects.drop("talkUnderWay");
      return false;
    }
    if (this.#open.dialed >= this.#limits.maxStreams) {
      effects.drop("tooManyTalks");
      return false;
    }
    const id = ++this.#dialed as ExchangeId;
    Object.assign(this.#remember(id), { store, to });
    effects.dial(id, to);
    effects.write(id, streamFrame(message));
    return true;
  }

  /** Whether a stream about the store, which this node has opened to that address, is still in use. */
  isComparing(store: string, to: Address): boolean {
    for (const row of this.#rows.values()) {
      if (row.store === store && row.to === to && !row.finished) return true;
    }
    return false;
  }

  /** The comparison on this stream, once it is known what it is about. */
  comparisonOn(id: ExchangeId): StreamedComparison | undefined {
    const row = this.#rows.get(id);
    if (row?.store === undefined) return undefined;
    return { store: row.store, continues: row.messages > 0 && !row.finished };
  }

  /** Whether there is a stream about the store on which this node can still answer. */
  hasStream(store: string): boolean {
    for (const row of this.#rows.values()) if (row.store === store && !row.finished) return true;
    return false;
  }

  /** A message is read as soon as `hasRoom` says that it can be answered. */
  handle(input: ExchangeInput, effects: Effects, answer: Answer, hasRoom: () => boolean): void {
    const { exchange } = input;
    switch (input.type) {
      case "accepted":
        return this.#accept(exchange, effects);
      case "chunk":
        return this.#read(exchange, input.bytes, effects, answer, hasRoom);
      case "ended":
        // What has come before the end, such as news of 9fb040c, needs no room for an answer.
        this.#read(exchange, NO_BYTES, effects, answer, () => true);
        this.#finish(exchange, effects);
        return this.#forget(exchange);
      case "failed":
        return this.#forget(exchange);
      default:
        return;
    }
  }

  /** Reads what has waited for room. */
  resume(effects: Effects, answer: Answer, hasRoom: () => boolean): void {
    for (const id of Array.from(this.#rows.keys())) {
      this.#read(id, NO_BYTES, effects, answer, hasRoom);
    }
  }

  save(): SavedComparisonStreams {
    const rows = [...this.#rows].map(([id, row]) => {
      const { reader, finished, store, to, messages } = row;
      return { id, bytes: reader.save(), finished, store, to, messages };
    });
    return { dialed: this.#dialed, rows };
  }

  restore({ dialed, rows }: SavedComparisonStreams): void {
    this.#dialed = dialed;
    for (const { id, bytes, ...saved } of rows) {
      const row = this.#remember(id);
      row.reader.push(bytes);
      Object.assign(row, saved);
    }
  }

  #accept(id: ExchangeId, effects: Effects): void {
    if (this.#open.accepted < this.#limits.maxStreams) this.#remember(id);
    else {
      effects.drop("tooManyTalks");
      effects.abort(id);
    }
  }

  #read(
    id: ExchangeId,
    bytes: Uint8Array,
    effects: Effects,
    answer: Answer,
    hasRoom: () => boolean,
  ): void {
    const row = this.#rows.get(id);
    if (row === undefined) return;
    try {
      row.reader.push(bytes);
      row.store ??= row.reader.peek(storeOfFrame);
      while (hasRoom()) {
        const message = row.reader.tryRead(this.#readFrame, this.#maxFrame);
        if (message === undefined) return;
        row.messages++;
        const reply = answer(message);
        if (reply !== undefined && !row.finished) effects.write(id, streamFrame(reply));
        else this.#finish(id, effects);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      effects.drop(error.reason);
      effects.abort(id);
      this.#forget(id);
    }
  }

  get #maxFrame(): number {
    return this.#limits.maxWordsBytes + FRAME_BYTES;
  }

  #remember(id: ExchangeId): Row {
    // Waiting data is never more than one message and the rest of the same chunk.
    const reader = new StreamReader(2 * this.#maxFrame + MAX_CHUNK_BYTES);
    const row: Row = { reader, finished: false, store: undefined, to: undefined, messages: 0 };
    this.#rows.set(id, row);
    this.#open[id > 0 ? "dialed" : "accepted"]++;
    return row;
  }

  #finish(id: ExchangeId, effects: Effects): void {
    const row = this.#rows.get(id);
    if (row === undefined || row.finished) return;
    row.finished = true;
    effects.finish(id);
  }

  #forget(id: ExchangeId): void {
    if (this.#rows.delete(id)) this.#open[id > 0 ? "dialed" : "accepted"]--;
  }
}

/**
 * Bytes of a stream received at once, beside two messages. With more, the stream ends (`tooLarge`).
 * 16 times what Node reads at once.
 */
const MAX_CHUNK_BYTES = 1 << 20;
