/**
 * What programs give to the calls of `node.serf`. Wrong arguments are refused before anything is sent.
 * @module
 */
import { checkInteger, checkNames, optionError } from "../../kernel/index.ts";
import type { AbortOptions } from "../../kernel/index.ts";
import type { PatternMatcher, QueryFilter } from "../../serf/index.ts";
import { checkFilter } from "./query-filter.ts";

/** Options of a query. Its `signal` ends the iteration, which then throws the signal's `reason`. */
export interface SerfQueryOptions extends AbortOptions {
  /** Which members are asked. All conditions must match. @default all */
  readonly filter?: QueryFilter;
  /**
   * Ms to wait for answers. @default 16 rounds of gossip, longer in large clusters: 3.2 s for up to
   * nine members
   */
  readonly timeoutMs?: number;
  /** Whether members confirm that they have the query, before they answer. @default false */
  readonly acks?: boolean;
  /** Other members that pass on each answer, in case it is lost on the direct way. @default 0 */
  readonly relayFactor?: number;
}

const QUERY_OPTIONS: Readonly<Record<keyof SerfQueryOptions, true>> = {
  filter: true,
  timeoutMs: true,
  acks: true,
  relayFactor: true,
  signal: true,
};

/** @throws HearsayError `ERR_OPTION` */
export function checkQueryOptions(
  options: SerfQueryOptions,
  matcher: PatternMatcher | undefined,
): void {
  checkNames(options, QUERY_OPTIONS);
  const { filter = {}, timeoutMs, acks = false, relayFactor = 0 } = options;
  checkFilter(filter, matcher);
  // A day is our choice. The relay factor has one byte in Serf.
  if (timeoutMs !== undefined) checkInteger("timeoutMs", timeoutMs, 1, 86_400_000);
  checkFlag("acks", acks);
  checkInteger("relayFactor", relayFactor, 0, 255);
}

/** @throws HearsayError `ERR_OPTION` */
export function checkFlag(option: string, value: unknown): void {
  if (typeof value !== "boolean") throw optionError(option, "true or false", value);
}

/** @throws HearsayError `ERR_OPTION` */
export function checkSerfName(name: unknown): void {
  if (typeof name !== "string" || name === "") throw optionError("name", "text", name);
}
