/**
 * How a map is compared with a node of an earlier version: by contexts, the sets of writes that each of them has seen.
 *
 *     context ──▶                    what this node has seen
 *     ◀── delta, context             what it lacks; and what the other has seen, if it lacks something itself
 *     delta ──▶                      in parts: after each but the last, the receiver sends its context again
 *
 * A context that does not fit into a packet is replaced by a checksum at first; if the checksums agree, the comparison is
 * over. Every message names its sender and shows the sender's wall clock. A node that waits for copies of a write asks for
 * the other's context in any case.
 * @module
 */
import { fingerprintOf, sameFingerprint } from "../anti-entropy/index.ts";
import type { Comparison, StoreTurn } from "../anti-entropy/index.ts";
import { utf8Size } from "../codec/index.ts";
import { DotSet } from "../crdt/index.ts";
import type { Delta, DotRuns } from "../crdt/index.ts";
import type { MapStore } from "./map-store.ts";
import { ROW_OVERHEAD_BYTES, wallOf, WORDS_OVERHEAD_BYTES } from "./map-words.ts";
import type { MapWords } from "./map-words.ts";

export class ContextComparison implements Comparison {
  readonly #holder: string;
  readonly #store: MapStore;

  /** `holder` is the name of this node. */
  constructor(holder: string, store: MapStore) {
    this.#holder = holder;
    this.#store = store;
  }

  begin(turn: StoreTurn): Uint8Array {
    const context = this.#store.map.context();
    const bytes = this.#store.codec.writeContext(context);
    const fits = bytes.length + WORDS_OVERHEAD_BYTES <= turn.packetBytes;
    return this.#say(turn, {
      ...(fits ? { context } : fingerprintOf(bytes)),
      asks: this.#store.asks,
    });
  }

  answer(bytes: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    const store = this.#store;
    const heard = store.codec.readWords(bytes);
    const { holder, context, delta, more, asks } = heard;
    store.heard(holder, heard.wallMs, turn);
    const gained = delta !== undefined && store.take(delta, turn);
    if (context !== undefined)
      return this.#compare(holder, context, asks || (more && gained), turn);
    if (delta !== undefined) {
      if (!more) store.nothingMissing(holder, turn);
      // A node that has received nothing new does not ask again, so that a false "more" causes no endless exchange.
      return asks || (more && gained)
        ? this.#say(turn, { context: store.map.context() })
        : undefined;
    }
    const own = store.map.context();
    const sum = fingerprintOf(store.codec.writeContext(own));
    if (!sameFingerprint(heard, sum)) return this.#say(turn, { context: own });
    store.copies.report(holder, own, turn);
    store.nothingMissing(holder, turn);
    return asks ? this.#say(turn, sum) : undefined;
  }

  #compare(
    holder: string,
    theirs: DotRuns,
    asks: boolean,
    turn: StoreTurn,
  ): Uint8Array | undefined {
    const store = this.#store;
    store.copies.report(holder, theirs, turn);
    store.folding?.heardContext(theirs, turn);
    const own = store.map.context();
    const isBehind = !store.map.isFull && !DotSet.from(own).covers(DotSet.from(theirs));
    if (!isBehind) store.nothingMissing(holder, turn);
    const context = isBehind || asks ? own : undefined;
    const contextBytes = context === undefined ? 0 : store.codec.writeContext(own).length;
    const part = this.#deltaFor(theirs, turn.maxBytes - WORDS_OVERHEAD_BYTES - contextBytes);
    if (context === undefined && part === undefined) return undefined;
    return this.#say(turn, { context, ...part, asks: part !== undefined && store.asks });
  }

  /** What a node with this context lacks, in about `maxBytes`, and whether there is more. */
  #deltaFor(
    theirs: DotRuns,
    maxBytes: number,
  ): { delta: Delta<unknown>; more: boolean } | undefined {
    const { map, kind } = this.#store;
    let bytes = 0;
    let more = false;
    const delta = map.delta(theirs, map.limits.maxDeltaRows, (row) => {
      const { key, value, absorbed = [] } = row;
      bytes += ROW_OVERHEAD_BYTES * (1 + absorbed.length) + utf8Size(key) + kind.sizeOf(value);
      more = bytes > maxBytes;
      return !more;
    });
    more ||= delta.rows.length === map.limits.maxDeltaRows;
    return delta.context.length === 0 ? undefined : { delta, more };
  }

  #say(turn: StoreTurn, said: Partial<MapWords>): Uint8Array {
    const [holder, wallMs] = [this.#holder, wallOf(turn)];
    return this.#store.codec.writeWords({ ...SILENCE, ...said, holder, wallMs });
  }
}

const SILENCE: MapWords = {
  holder: "",
  wallMs: 0,
  high: 0,
  low: 0,
  context: undefined,
  delta: undefined,
  more: false,
  asks: false,
};
