/**
 * Compares two keyed stores. A store starts comparisons with its configured strategy, but responds
 * to messages of every strategy.
 *
 *     message   kind · …      01 position ranges    02 time intervals    03 version vectors
 *
 * @module
 */
import {
  DAY_MS,
  DecodeError,
  MINUTE_MS,
  option,
  optionTable,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type { OptionTable } from "../../../../hearsay/src/core/kernel/index.ts";
import { versionOf } from "./entry.ts";
import type { Entry } from "./entry.ts";
import type { KeyedStore } from "./keyed-store.ts";
import { RANGE_TAG, RangeComparison } from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import type {
  Comparison,
  Direction,
  RangeStore,
  RangeStrategy,
  StoreTurn,
  WordCounts,
} from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import { TIME_TAG, TimeComparison } from "./time-comparison.ts";
import type { TimeStrategy } from "./time-comparison.ts";
import { VECTOR_TAG, VectorComparison } from "./vector-comparison.ts";

/**
 * How two stores find their differences. See docs/protocols/anti-entropy.md to choose a strategy.
 */
export type Strategy = RangeStrategy | TimeStrategy | "vectors";

/** All strategies for comparing two keyed stores. */
export const STRATEGIES: readonly Strategy[] = [
  "full",
  "checksum",
  "recent",
  "merkle",
  "peelBack",
  "vectors",
  "ranges",
];

/** How two keyed stores are compared. */
export interface KeyedComparisonOptions {
  /** How differences are found. @default "ranges" */
  readonly strategy?: Strategy;
  /** The direction in which entries are sent. @default "pushPull" */
  readonly direction?: Direction;
  /** For `merkle`: the number of children of a tree node. @default 16 */
  readonly fanOut?: number;
  /** For `ranges`: the number of parts into which a range is split. @default 16 */
  readonly branching?: number;
  /**
   * For `ranges`: a range with at most this many entries is listed instead of split.
   * @default 32
   */
  readonly listed?: number;
  /**
   * For `recent`: the age in milliseconds up to which an update is recent. It should exceed the
   * time that an update needs to reach all nodes.
   * @default 60,000
   */
  readonly recentMs?: number;
}

/**
 * The defaults keep messages small: 16 checksums, or 32 versions, take 256 bytes. The default of
 * `recentMs` is a minute, because a rumor reaches all nodes in far less time.
 */
export const KEYED_COMPARISON_OPTIONS: OptionTable<Required<KeyedComparisonOptions>> = optionTable<
  Required<KeyedComparisonOptions>
>({
  strategy: option.oneOf(STRATEGIES, "ranges"),
  direction: option.oneOf(["push", "pull", "pushPull"], "pushPull"),
  fanOut: option.oneOf<number>([2, 4, 8, 16, 32, 64, 128, 256], 16),
  branching: option.integer(2, 256, 16),
  listed: option.integer(1, 4096, 32),
  recentMs: option.integer(1, DAY_MS, MINUTE_MS),
});

export class KeyedComparison<V> implements Comparison {
  readonly #strategy: Strategy;
  readonly #gives: boolean;
  readonly #wants: boolean;
  readonly #ranges: RangeComparison<Entry<V>>;
  readonly #times: TimeComparison<V>;
  readonly #vectors: VectorComparison<V>;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(store: KeyedStore<V>, options: KeyedComparisonOptions = {}) {
    const { strategy, direction, fanOut, branching, listed, recentMs } =
      KEYED_COMPARISON_OPTIONS.resolve(options);
    const fanOutBits = 31 - Math.clz32(fanOut);
    this.#strategy = strategy;
    this.#gives = direction !== "pull";
    this.#wants = direction !== "push";
    const ranges = new RangeComparison(rangesOf(store), { fanOutBits, branching, listed });
    this.#ranges = ranges;
    this.#times = new TimeComparison(store, recentMs, ({ gives, wants }, turn) =>
      ranges.begin("full", gives, wants, turn),
    );
    this.#vectors = new VectorComparison(store, ({ gives, wants }, turn) =>
      ranges.begin("ranges", gives, wants, turn),
    );
  }

  begin(turn: StoreTurn): Uint8Array {
    const [gives, wants] = [this.#gives, this.#wants];
    switch (this.#strategy) {
      case "vectors":
        return this.#vectors.begin(gives, wants, turn);
      case "recent":
      case "peelBack":
        return this.#times.begin(this.#strategy, gives, wants, turn);
      default:
        return this.#ranges.begin(this.#strategy, gives, wants, turn);
    }
  }

  /** @throws DecodeError */
  answer(payload: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    return this.#family(payload).answer(payload.subarray(1), turn);
  }

  /**
   * Counts the contents of a message, for experiments and tools.
   * @throws DecodeError
   */
  look(payload: Uint8Array): WordCounts {
    return this.#family(payload).look(payload.subarray(1));
  }

  #family([tag]: Uint8Array): RangeComparison<Entry<V>> | TimeComparison<V> | VectorComparison<V> {
    switch (tag) {
      case RANGE_TAG:
        return this.#ranges;
      case TIME_TAG:
        return this.#times;
      case VECTOR_TAG:
        return this.#vectors;
      default:
        throw new DecodeError("unknownType", `comparison message of kind ${tag}`);
    }
  }
}

/** Adapts a keyed store to the interface that range comparisons use. */
function rangesOf<V>(store: KeyedStore<V>): RangeStore<Entry<V>> {
  const { table, field } = store;
  return {
    tree: table.tree,
    field,
    at: (slot) => table.at(slot),
    versionOf,
    takeAll: (entries, turn) => store.takeAll(entries, turn),
  };
}
