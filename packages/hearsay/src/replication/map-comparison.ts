/**
 * How two replicas of a map find out what differs: row by row, or by contexts with a node of c5a98ea.
 * @module
 */
import { HASHER, ROW_RANGES } from "../anti-entropy/index.ts";
import type {
  Comparison,
  StoreSearch,
  StoreSuccession,
  StoreSummary,
  StoreTurn,
} from "../anti-entropy/index.ts";
import { channelBit, includesChannels } from "../kernel/index.ts";
import type { ChannelSet } from "../kernel/index.ts";
import { ContextComparison } from "./peers-of-c5a98ea/context-comparison.ts";
import type { MapEvent, MapMutation } from "./map-events.ts";
import type { MapStore } from "./map-store.ts";
import { isRowMessage, wallOf } from "./wire.ts";
import { RowComparison } from "./row-comparison.ts";

export class MapComparison implements Comparison {
  readonly summary: StoreSummary;
  readonly search: StoreSearch;
  readonly succession: StoreSuccession;
  readonly #store: MapStore;
  readonly #rows: RowComparison;
  readonly #contexts: ContextComparison;

  /** `holder` is the name of this node. */
  constructor(holder: string, store: MapStore) {
    this.summary = summaryOf(store);
    this.search = searchOf(store);
    this.#store = store;
    this.#rows = new RowComparison(holder, store);
    this.#contexts = new ContextComparison(holder, store);
    this.succession = successionOf(store, this.#rows, this.search);
  }

  begin(turn: StoreTurn): Uint8Array {
    return this.#rows.begin(turn);
  }

  /** Nothing while another node sends its rows: a second one would send the same. */
  beginWith(peer: ChannelSet, turn: StoreTurn): Uint8Array | undefined {
    if (this.#store.transfer.isUnderWay(turn.now) || this.#store.rests(turn)) return undefined;
    if (includesChannels(peer, channelBit(ROW_RANGES))) return this.#rows.begin(turn);
    this.#store.needsContexts(turn);
    return this.#contexts.begin(turn);
  }

  answer(words: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    if (isRowMessage(words)) return this.#rows.answer(words, turn);
    this.#store.needsContexts(turn);
    return this.#contexts.answer(words, turn);
  }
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
      store.copies.last.matched(holder);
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
