/**
 * What has happened in a virtual cluster, in order.
 * @see docs/testing.md#find-out-why-a-run-failed
 * @module
 */
import { checkInteger, optionError } from "../../../hearsay/src/core/kernel/index.ts";
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import { entryOf, lineOf } from "./entry.ts";
import type { Logged, TimelineEntry } from "./entry.ts";
import { matcherOf } from "./timeline-filter.ts";
import type { TimelineFilter } from "./timeline-filter.ts";
import type { TimelineLog } from "./timeline-log.ts";

/** The options of a cluster's `trace`. */
export interface TimelineOptions {
  /**
   * The approximate memory for messages, events and notes. Beyond it, the oldest are dropped.
   * @default 128 MiB, about 150,000 messages
   */
  readonly maxBytes?: number;
}

export const TIMELINE_OPTIONS: OptionNames<TimelineOptions> = optionNames<TimelineOptions>(
  { maxBytes: "a whole number of at least 1" },
  "trace",
);

const DEFAULT_MAX_BYTES = 128 << 20;

/**
 * Returns the limit of a trace, or `undefined` if there is no trace.
 * @internal
 * @throws HearsayError `ERR_OPTION`
 */
export function traceLimitOf(trace: boolean | TimelineOptions = false): number | undefined {
  if (typeof trace === "boolean") return trace ? DEFAULT_MAX_BYTES : undefined;
  if (typeof trace !== "object" || trace === null) {
    throw optionError("trace", "true, false or { maxBytes }", trace);
  }
  TIMELINE_OPTIONS.resolve(trace);
  const { maxBytes = DEFAULT_MAX_BYTES } = trace;
  checkInteger("trace.maxBytes", maxBytes, 1, Number.MAX_SAFE_INTEGER);
  return maxBytes;
}

/**
 * The faults, notes, membership events and failures of a `VirtualCluster`, in order. With the
 * option `trace`, it also has all messages and the events of all protocols. A timeline grows while
 * its cluster runs.
 */
export class ClusterTimeline {
  readonly #log: TimelineLog;
  readonly #select: () => readonly Logged[];

  /** @internal */
  constructor(log: TimelineLog, select: () => readonly Logged[] = () => log.entries) {
    this.#log = log;
    this.#select = select;
  }

  /** The entries as data. */
  get entries(): readonly TimelineEntry[] {
    return this.#select().map(entryOf);
  }

  /** The number of old entries that the limits of the whole timeline have removed. */
  get dropped(): number {
    return this.#log.dropped;
  }

  /**
   * Returns the timeline of the entries that match at least one of the filters.
   * @throws HearsayError `ERR_OPTION` for an unknown field, node, kind or protocol; `ERR_STATE` if
   *   a filter asks for messages or protocols without the option `trace`
   */
  filter(filter: TimelineFilter, ...others: readonly TimelineFilter[]): ClusterTimeline {
    const matchers = [filter, ...others].map((one) => matcherOf(one, this.#log));
    const matches = (entry: Logged): boolean => matchers.some((matcher) => matcher(entry));
    return new ClusterTimeline(this.#log, () => this.#select().filter(matches));
  }

  /**
   * Returns the timeline of the latest `count` entries.
   * @throws HearsayError `ERR_OPTION`
   */
  last(count: number): ClusterTimeline {
    checkInteger("count", count, 1, Number.MAX_SAFE_INTEGER);
    return new ClusterTimeline(this.#log, () => this.#select().slice(-count));
  }

  /** The entries as text, one in each line. A first line says if old entries were dropped. */
  toString(): string {
    const lines = this.#select().map((entry) => `${lineOf(entry)}\n`);
    if (this.dropped === 0) return lines.join("");
    return `(${this.dropped} old entries were dropped: see trace.maxBytes)\n${lines.join("")}`;
  }
}
