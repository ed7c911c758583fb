/**
 * How two replicas of a map find out what differs: they compare the fingerprints of their rows,
 * range by range.
 *
 *     fingerprint of all ──▶                         the same: over
 *     ◀── fingerprints of the parts                  of those that differ: which rows there are
 *     rows, which rows ──▶  ◀── rows                 in pieces, each complete in itself
 *
 * Nothing depends on the number or the names of writers. Every message names its sender and shows
 * the sender's wall clock. From time to time a node asks what the other has seen, to recognise
 * deletions: see `Forgetting`.
 * @see protocols/maps/anti-entropy/range-comparison.ts
 * @module
 */
import { HASHER, RangeComparison } from "../anti-entropy/index.ts";
import type {
  Comparison,
  RangeStore,
  StoreSearch,
  StoreSuccession,
  StoreSummary,
  StoreTurn,
} from "../anti-entropy/index.ts";
import type { DotRuns, Row } from "../crdt/index.ts";
import type { ChannelSet } from "../../../core/kernel/index.ts";
import type { MapEvent, MapMutation } from "./map-events.ts";
import type { MapStore } from "./map-store.ts";
import { ROW_HEAD_BYTES, wallOf } from "./wire.ts";
import type { RowMessage } from "./wire.ts";
import { rowVersion } from "./row-index.ts";

/** 16 sums, or 32 versions, take 256 bytes and fit a packet. */
const RANGES = { fanOutBits: 4, branching: 16, listed: 32 } as const;

/**
 * Bytes of a row beside its key and its value: what its writer had seen of the key among them. Room
 * for about 140 replaced writes.
 */
const ROW_MARGIN_BYTES = 4096;
const TWO_32 = 0x1_0000_0000;
/** Pulls have low numbers, so that they take the place of other comparisons: see `Transfer`. */
const PULL_IDS = 0x1_0000;

/** The comparison that a message belongs to. */
interface ComparisonHead extends Pick<RowMessage, "to" | "comparisonId"> {
  /** Whether the sender takes rows. */
  readonly takes: boolean;
  /**
   * Whether this is the first message, about all rows. Only the answer to it covers all that the other node has when it reports what
   * it has seen. Later messages are about parts, and rows elsewhere may have come to that node in the meantime.
   */
  readonly isFirst?: boolean;
  /** Whether the sender awaits the end of the comparison. */
  readonly isPull?: boolean;
}

export class RowComparison implements Comparison {
  readonly summary: StoreSummary;
  readonly search: StoreSearch;
  readonly succession: StoreSuccession;
  readonly #self: string;
  readonly #store: MapStore;
  readonly #ranges: RangeComparison<Row<unknown>>;

  /** `self` is the name of this node. */
  constructor(self: string, store: MapStore) {
    this.#self = self;
    this.#store = store;
    this.#ranges = new RangeComparison(rangesOf(store), RANGES);
    this.summary = summaryOf(store);
    this.search = searchOf(store);
    this.succession = successionOf(store, this, this.search);
  }

  begin(turn: StoreTurn): Uint8Array {
    const takes = !this.#store.map.isFull;
    const comparisonId = { to: "", comparisonId: turn.rng.below(TWO_32), takes, isFirst: true };
    return this.#message(
      turn,
      comparisonId,
      this.#ranges.begin("ranges", true, takes, roomFor(turn)),
    );
  }

  /** Sends nothing while another node sends its rows, because a second node would send the same. */
  beginWith(_peer: ChannelSet, turn: StoreTurn): Uint8Array | undefined {
    const store = this.#store;
    return store.transfer.isUnderWay(turn.now) || store.rests(turn) ? undefined : this.begin(turn);
  }

  /** Begins a comparison whose end this node awaits, or begins it again. */
  pull(holder: string, turn: StoreTurn): Uint8Array {
    const { pulls } = this.#store.transfer;
    const comparisonId = pulls.get(holder) ?? turn.rng.below(PULL_IDS);
    pulls.set(holder, comparisonId);
    const head = { to: "", comparisonId, takes: true, isPull: true };
    return this.#message(turn, head, this.#ranges.begin("ranges", true, true, roomFor(turn)));
  }

  /** @throws DecodeError */
  answer(words: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    const store = this.#store;
    const heard = renumbered(store.codec.readRowMessage(words), turn);
    const { sender, asks, asksContext, ranges, total } = heard;
    if (heard.to !== "" && heard.to !== store.map.replica) return undefined;
    store.heard(sender, heard.wallMs, turn);
    store.forget(turn, heard.earlyMs);
    if (total !== undefined) store.folding?.peerHasTotal(total, turn);
    if (heard.context !== undefined)
      store.forgetting.peerHasSeen(heard.comparisonId, heard.context);
    if (store.rests(turn)) return undefined;
    if (ranges === undefined) {
      this.#hasEverythingOf(heard, turn);
      return undefined;
    }
    const context = asksContext ? store.map.seenWithin(this.#roomForContext(turn)) : undefined;
    const contextBytes = context === undefined ? 0 : store.codec.writeContext(context).length;
    const takes = !store.map.isFull;
    if (!takes) store.forgetting.refused();
    const reply = this.#ranges.reply(ranges.subarray(1), roomFor(turn, contextBytes), takes);
    if (reply.isComplete) this.#hasEverythingOf(heard, turn);
    else if (store.transfer.isElsewhere(sender, heard.comparisonId, turn.now)) return undefined;
    else if (words.length > turn.packetBytes && reply.brought > 0) {
      store.transfer.goesOn(sender, heard.comparisonId, turn.now);
    }
    const isOver = reply.words === undefined && !asks && !asksContext;
    const head = { to: heard.replica, comparisonId: heard.comparisonId, takes };
    const isPull = this.#isPull(heard);
    return isOver ? undefined : this.#message(turn, { ...head, isPull }, reply.words, context);
  }

  /** Up to half of a message, and always room for the largest row beside it. */
  #roomForContext({ maxBytes }: StoreTurn): number {
    const { maxKeyBytes, maxValueBytes } = this.#store.map.limits;
    const largestRow = maxKeyBytes + maxValueBytes + ROW_MARGIN_BYTES;
    return Math.max(0, Math.min(maxBytes >> 1, maxBytes - ROW_HEAD_BYTES - largestRow));
  }

  #isPull({ sender, comparisonId }: RowMessage): boolean {
    return this.#store.transfer.pulls.get(sender) === comparisonId;
  }

  #hasEverythingOf(heard: RowMessage, turn: StoreTurn): void {
    const { sender, comparisonId, asks } = heard;
    if (this.#isPull(heard)) this.#store.transfer.pulls.delete(sender);
    if (!asks) this.#store.copies.last.matched = sender;
    this.#store.transfer.ends(sender);
    this.#store.map.noteSeen(this.#store.forgetting.seenBefore(comparisonId));
    this.#store.nothingMissing(sender, turn, asks);
  }

  /**
   * Without `ranges`, it says that the other node lacks nothing, and with `asks` that this node lacks something itself. Only a
   * node that takes rows may ask whether it lacks nothing.
   */
  #message(
    turn: StoreTurn,
    { to, comparisonId, takes, isFirst = false, isPull = false }: ComparisonHead,
    ranges: Uint8Array | undefined,
    context?: DotRuns,
  ): Uint8Array {
    const { search, isInStep, transfer, forgetting, folding, codec, map } = this.#store;
    const mayAsk = takes && ranges !== undefined;
    const lacks = isPull || transfer.isUnderWay(turn.now) || (!search.isWanted && !isInStep);
    const asks = search.isOn || (mayAsk && lacks);
    const asksContext = mayAsk && isFirst && forgetting.wantsContext;
    const [sender, wallMs] = [this.#self, wallOf(turn)];
    const earlyMs = Math.floor(forgetting.earlyMs);
    const head = {
      sender,
      wallMs,
      replica: map.replica,
      to,
      comparisonId,
      earlyMs,
      asks,
      asksContext,
      context,
      total: folding?.totalName,
    };
    return codec.writeRowMessage({ ...head, ranges });
  }
}

/**
 * A message with a context begins a comparison of its own. A first packet that arrives twice is answered twice, with two contexts,
 * and the end of one comparison proves nothing about the context of the other.
 */
function renumbered(heard: RowMessage, turn: StoreTurn): RowMessage {
  return heard.context === undefined ? heard : { ...heard, comparisonId: turn.rng.below(TWO_32) };
}

function roomFor(turn: StoreTurn, contextBytes = 0): StoreTurn {
  return { ...turn, maxBytes: turn.maxBytes - ROW_HEAD_BYTES - contextBytes };
}

/** A map as comparisons by ranges see it. */
function rangesOf(store: MapStore): RangeStore<Row<unknown>> {
  const { index, codec } = store;
  return {
    get tree() {
      return index.tree;
    },
    field: codec.rows,
    at: (slot) => index.at(slot),
    versionOf: rowVersion,
    takeAll: (rows, turn) => {
      const gained = store.takeRows(rows, turn);
      if (gained) store.forgetting.missed();
      return gained;
    },
  };
}

function summaryOf(store: MapStore): StoreSummary {
  return {
    fingerprint() {
      const { high, low } = store.index.tree.total;
      const rows = HASHER.begin(5).word(high).word(low);
      return rows
        .number(Math.floor(store.forgetting.earlyMs))
        .text(store.folding?.totalName ?? "")
        .end();
    },
    isDue: () => store.forgetting.wantsContext,
    agreed(holder, wallMs, turn) {
      store.heard(holder, wallOf({ wallMs }), turn);
      store.nothingMissing(holder, turn);
      store.copies.last.matched = holder;
    },
  };
}

function searchOf(store: MapStore): StoreSearch {
  return {
    isOn: () => store.search.isOn,
    isFound: () => store.isInStep,
    isReceiving: (now) => store.transfer.mayGoOn(now),
    isStalled: (now) => store.transfer.isStalled(now),
    isFull: () => store.map.isFull || store.room.shortage !== undefined,
    rows: () => store.index.tree.size + store.loadedRows,
    others: () => store.search.others,
    end(turn, lostRows = 0) {
      store.mutate({ type: "takeUp" } satisfies MapMutation, turn);
      turn.notify<MapEvent>({ type: "mapSearchEnded", map: store.name });
      if (lostRows > 0) turn.notify<MapEvent>({ type: "mapPartial", map: store.name, lostRows });
    },
  };
}

function successionOf(store: MapStore, rows: RowComparison, search: StoreSearch): StoreSuccession {
  const { pulls } = store.transfer;
  return {
    // A store that searches has only its latest keys of its own, and a full one hardly answers comparisons.
    isNeeded: () => store.index.tree.size > 0 && !search.isOn() && !search.isFull(),
    fingerprint: () => store.index.tree.total,
    unlistedAt: () => store.copies.last.unlistedAt,
    wroteAt: () => store.copies.last.wroteAt,
    witness: () => store.copies.last.witness,
    pull: (holder, turn) => rows.pull(holder, turn),
    isPulling: (holder) => pulls.has(holder),
    endPull: (holder) => void pulls.delete(holder),
  };
}
