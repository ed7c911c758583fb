/**
 * The options of the methods of `node.serf`. Invalid arguments are rejected before anything is
 * sent.
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import {
  checkNames,
  DAY_MS,
  MAX_NAME_BYTES,
  option,
  optionError,
  callOptionTable,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, OptionTable } from "../../../core/kernel/index.ts";
import { MAX_MATCHED_FILTERS, MAX_PATTERN_BYTES } from "../protocol/index.ts";
import type { PatternMatcher, QueryFilter } from "../protocol/index.ts";

/** Options of a Serf query. If its `signal` aborts, the iteration throws the signal's `reason`. */
export interface SerfQueryOptions extends AbortOptions {
  /**
   * Selects the members that receive the query. A member must match all conditions.
   * @default all members
   */
  readonly filter?: QueryFilter;
  /**
   * How long to wait for responses, in milliseconds.
   * @default 16 gossip rounds (3.2 s) for up to nine members, and longer in larger clusters
   */
  readonly timeoutMs?: number;
  /** Whether members acknowledge the query before they respond. @default false */
  readonly acks?: boolean;
  /**
   * The number of other members that relay each response, in case the direct response is lost.
   * @default 0
   */
  readonly relayFactor?: number;
}

interface CheckedQueryOptions extends AbortOptions {
  readonly filter: QueryFilter;
  readonly timeoutMs: number | undefined;
  readonly acks: boolean;
  readonly relayFactor: number;
}

export const SERF_QUERY_OPTIONS: OptionTable<CheckedQueryOptions> =
  callOptionTable<CheckedQueryOptions>({
    // `checkFilter` validates the contents of the filter.
    filter: option.rule("an object", (value) => value !== null, {}),
    timeoutMs: option.integer(1, DAY_MS, undefined),
    acks: option.boolean(false),
    // Serf stores the relay factor in one byte.
    relayFactor: option.integer(0, 255, 0),
    // The signal is validated when the query starts to wait on it.
    signal: option.unchecked("an AbortSignal", undefined),
  });

export const SERF_EVENT_OPTIONS: OptionTable<{ coalesce: boolean }> = callOptionTable<{
  coalesce: boolean;
}>({
  coalesce: option.boolean(false),
});

export const SERF_FORCE_LEAVE_OPTIONS: OptionTable<{ prune: boolean }> = callOptionTable<{
  prune: boolean;
}>({
  prune: option.boolean(false),
});

/** @throws HearsayError `ERR_OPTION` */
export function checkSerfName(name: unknown): void {
  if (typeof name !== "string" || name === "") throw optionError("name", "text", name);
}

/**
 * Rejects filters that no member could evaluate, so that a query does not wait in vain.
 * @param matcher This node's matcher. Without a matcher, every expression is accepted, because
 * other members may understand it.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkFilter(filter: QueryFilter, matcher: PatternMatcher | undefined): void {
  checkNames(filter, { nodes: true, tags: true }, "filter");
  const { nodes = [], tags = {} } = filter;
  if (!Array.isArray(nodes)) throw optionError("filter.nodes", "a list of names", nodes);
  for (const name of nodes as readonly unknown[]) {
    if (isShort(name, MAX_NAME_BYTES)) continue;
    throw optionError("filter.nodes", `names of at most ${MAX_NAME_BYTES} bytes`, name);
  }
  const patterns = Object.entries<unknown>(tags);
  // The list of names counts as one filter, too.
  if (patterns.length >= MAX_MATCHED_FILTERS) {
    throw optionError("filter.tags", `fewer than ${MAX_MATCHED_FILTERS}`, patterns.length);
  }
  for (const [tag, pattern] of patterns) {
    if (isShort(pattern, MAX_PATTERN_BYTES) && isReadable(pattern, matcher)) continue;
    const rule = `a regular expression of RE2 with at most ${MAX_PATTERN_BYTES} bytes`;
    throw optionError(`filter.tags.${tag}`, rule, pattern);
  }
}

function isShort(text: unknown, limit: number): text is string {
  return typeof text === "string" && utf8Size(text) <= limit;
}

function isReadable(pattern: string, matcher: PatternMatcher | undefined): boolean {
  try {
    return matcher === undefined || matcher(pattern, "") !== undefined;
  } catch {
    return false;
  }
}
