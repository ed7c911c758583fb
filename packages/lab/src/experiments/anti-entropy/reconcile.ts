/**
 * Measures the messages that two replicas with many keys exchange until they are equal, when some
 * of the keys differ.
 * @see Meyer 2022, Range-based set reconciliation; DeCandia et al. 2007 (Dynamo), section 4.7
 * @module
 */
import { text } from "hearsay/codec";
import { converse, KeyedComparison, KeyedStore } from "hearsay/anti-entropy";
import { shuffle, turnOf } from "hearsay/internal";
import type { ConversationOptions } from "hearsay/anti-entropy";
import { Sfc32 } from "hearsay/kernel";
import { experiment } from "../experiment.ts";
import type { Experiment, Sample } from "../experiment.ts";
import { whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { STRATEGY_OPTIONS, strategyOf } from "./strategy-options.ts";

const OPTIONS = {
  n: whole(100_000, "keys", { least: 1, most: 4_000_000 }),
  differing: whole(100, "keys that differ", { least: 0, most: 4_000_000 }),
  difference: word(
    "missing",
    ["missing", "either", "changed"],
    "kind of difference: keys that are missing at the second replica, missing at either replica, or overwritten at either replica",
  ),
  age: word(
    "fresh",
    ["fresh", "old"],
    "age of the differing writes: newer than all others, or older",
  ),
  valueBytes: whole(8, "size of a value, bytes", { least: 1, most: 65_000 }),
  maxBytes: whole(262_144, "largest message, bytes", { least: 1024, most: 16_000_000 }),
  rounds: whole(20, "maximum number of conversations", { least: 1, most: 10_000 }),
  ...STRATEGY_OPTIONS,
} satisfies Record<string, OptionSpec>;

type Parameters = ParametersOf<typeof OPTIONS>;

const HOUR = 3_600_000;
/**
 * The time between two writes. It is short enough that the writes of an hour ago do not count as
 * recent: writing the maximum number of keys takes 40 s.
 */
const WRITE_EVERY_MS = 0.01;

class TwoReplicas {
  readonly #parameters: Parameters;
  readonly #rng: Sfc32;
  readonly #stores: readonly [KeyedStore<string>, KeyedStore<string>];
  readonly #comparisons: readonly [KeyedComparison<string>, KeyedComparison<string>];
  #wallMs = HOUR;

  constructor(parameters: Parameters, seed: number) {
    const store = (origin: string): KeyedStore<string> =>
      new KeyedStore<string>({ origin, value: text(65_536) });
    this.#parameters = parameters;
    this.#rng = new Sfc32(seed, 5);
    this.#stores = [store("a"), store("b")];
    const options = strategyOf(parameters);
    this.#comparisons = [
      new KeyedComparison(this.#stores[0], options),
      new KeyedComparison(this.#stores[1], options),
    ];
  }

  run(): Sample {
    this.#fill();
    const { rounds, differing } = this.#parameters;
    const of = { messages: 0, found: 0, bytes: 0, sums: 0, listed: 0, asked: 0, entries: 0 };
    let conversations = 0;
    do {
      conversations++;
      converse(this.#comparisons[0], this.#comparisons[1], {
        ...this.#options,
        onWords: (message) => {
          const { sums, listed, asked, entries } = this.#comparisons[0].look(message);
          of.messages++;
          of.bytes += message.length;
          of.sums += sums;
          of.listed += listed;
          of.asked += asked;
          of.entries += entries;
          if (sums + listed > 0) of.found = of.messages;
        },
      });
    } while (!this.#areSame() && conversations < rounds);
    const each = Math.max(1, differing);
    return {
      rounds: [conversations],
      same: [this.#areSame() ? 1 : 0],
      ...Object.fromEntries(Object.entries(of).map(([name, value]) => [name, [value]])),
      bytesEach: [of.bytes / each],
      sumsEach: [of.sums / each],
      listedEach: [of.listed / each],
    };
  }

  get #options(): ConversationOptions {
    const wallMs = this.#wallMs;
    return { rng: this.#rng, wallMs, maxBytes: this.#parameters.maxBytes };
  }

  /** Writes the entries that both replicas have, and the entries that only one replica has. */
  #fill(): void {
    const { n, differing, difference, age } = this.#parameters;
    const [first, second] = this.#stores;
    const keys = Array.from({ length: n }, (_, i) => `key-${i}`);
    shuffle(keys, this.#rng);
    const chosen = keys.slice(0, Math.min(n, differing));
    const share = (shared: readonly string[]): void => {
      for (const key of shared) second.take(this.#write(first, key), turnOf(this.#options));
    };
    const differ = (): void => {
      for (const [i, key] of chosen.entries()) {
        const isFirst = difference === "missing" || i % 2 === 0;
        this.#write(isFirst ? first : second, key);
      }
    };
    if (difference === "changed") share(chosen);
    if (age === "old") differ();
    share(keys.slice(chosen.length));
    if (age === "fresh") {
      // The second replica has every write so far, so its version vector can advance. With old
      // differences it could not, because a vector stops at the first missing write.
      for (const [origin, time] of first.vector) second.raise(origin, time);
    }
    this.#wallMs += HOUR;
    if (age === "fresh") differ();
  }

  #write(store: KeyedStore<string>, key: string): ReturnType<KeyedStore<string>["set"]> {
    this.#wallMs += WRITE_EVERY_MS;
    return store.set(key, "v".repeat(this.#parameters.valueBytes), this.#wallMs);
  }

  #areSame(): boolean {
    const [a, b] = this.#stores.map(({ table }) => table.tree.total);
    return a?.high === b?.high && a?.low === b?.low && a?.count === b?.count;
  }
}

const SETS = experiment(OPTIONS, {
  name: "reconcile",
  description: "two replicas with many keys reconcile until they are equal",
  lesson:
    "Two replicas compare checksums of key ranges, and split only the ranges that differ. The cost therefore depends on the number of differences, not on the number of keys.",
  measures: {
    rounds: "conversations until the replicas are equal",
    same: "1 if the replicas are equal at the end, else 0",
    messages: "number of messages",
    found:
      "messages until all differences are found, up to the last message with a checksum or a list of versions",
    bytes: "bytes of all messages",
    bytesEach: "bytes per differing key",
    sums: "sums of ranges, or stamps of vectors, sent",
    sumsEach: "sums or stamps sent per differing key",
    listed: "versions sent in lists",
    listedEach: "versions sent in lists per differing key",
    asked: "versions whose entries were requested",
    entries: "entries sent",
  },
  check: (parameters) => new TwoReplicas({ ...parameters, n: 1, differing: 0 }, 1),
  run: (parameters, seed) => new TwoReplicas(parameters, seed).run(),
});

export const RECONCILE_EXPERIMENTS: readonly Experiment[] = [SETS] as never;
