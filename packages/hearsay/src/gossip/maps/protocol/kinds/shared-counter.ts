/**
 * The counter kind. It has one row for each recent process that has added to the counter, and one
 * row for all earlier processes.
 * @module
 */
import { encodeUtf8, int } from "../../../../core/codec/index.ts";
import { CRDT_DEFAULTS, NO_DELTA } from "../../../crdt/index.ts";
import type { CrdtLimits, Delta, ValueField } from "../../../crdt/index.ts";
import { checkInteger, optionError } from "../../../../core/kernel/index.ts";
import { CompactingCounter, MARKER } from "../counter/compacting-counter.ts";
import { CounterCompaction } from "../counter/compaction.ts";
import { SUM_NAME_BYTES } from "../counter/sum-names.ts";
import type { MapRowChange, MapWrite } from "../map-events.ts";
import type { KindOptions, MapKind } from "./map-kind.ts";
import { KIND_NAMES } from "./names.ts";

const SUM: ValueField<number> = () => int(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
/** The size of the longest MessagePack integer. */
const SUM_BYTES = 9;
export const SHARED_COUNTER: MapKind<number, CompactingCounter> = {
  ...KIND_NAMES.counter,
  value: SUM,
  make: (options: KindOptions) => new CompactingCounter({ ...options, limits: limitsOf(options) }),
  compaction: (counter, store) => new CounterCompaction(counter, store),
  write: (counter: CompactingCounter, asked: MapWrite, writeMs: number): Delta<number> => {
    if (asked.type !== "add") throw optionError("mutation", "add", asked.type);
    const { amount } = asked;
    checkInteger("amount", amount, -Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    return amount === 0 ? NO_DELTA : counter.addOwn(amount, writeMs);
  },
  destruction: {
    key: MARKER,
    mark: (counter, nowMs) => counter.destroy(nowMs),
    sweep: (counter, changed, nowMs) => counter.emptyDestroyed(changed, nowMs),
  },
  sizeOf: () => SUM_BYTES,
  // Watchers get the total, not the sum of each node.
  changes: (counter: CompactingCounter): MapRowChange[] => [{ key: "", values: valuesOf(counter) }],
  keys: () => [],
  countOf: () => 0,
  values: valuesOf,
  contested: () => [],
};

/**
 * Raises the limits if necessary, because limits that were chosen for the keys of maps may be too
 * low for a counter's sums.
 */
function limitsOf({ limits = {} }: KindOptions): Partial<CrdtLimits> {
  const { maxEntries = 0, maxKeyBytes = CRDT_DEFAULTS.maxKeyBytes } = limits;
  return {
    ...limits,
    maxEntries: Math.max(maxEntries, CRDT_DEFAULTS.maxEntries),
    maxKeyBytes: Math.max(maxKeyBytes, SUM_NAME_BYTES),
  };
}

/** Encodes the counter's value as a decimal string, because the values of every kind are bytes. */
function valuesOf(counter: CompactingCounter): readonly Uint8Array[] {
  return [encodeUtf8(String(counter.value()))];
}
