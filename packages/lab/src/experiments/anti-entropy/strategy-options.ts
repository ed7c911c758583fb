/**
 * The experiment options that control how two keyed stores are compared.
 * @module
 */
import { STRATEGIES } from "hearsay/internal";
import type { KeyedComparisonOptions } from "hearsay/anti-entropy";
import { whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";

export const STRATEGY_OPTIONS = {
  strategy: word("ranges", STRATEGIES, "how differences are found"),
  direction: word("pushPull", ["push", "pull", "pushPull"], "which side gets the differences"),
  fanOut: whole(16, "merkle: children of a node, a power of two", { least: 2, most: 256 }),
  branching: whole(16, "ranges: parts into which a range is split", { least: 2, most: 256 }),
  listed: whole(32, "ranges: maximum number of entries in a range that is sent as a list", {
    least: 1,
    most: 4096,
  }),
  recentMs: whole(60_000, "recent: age of changes that count as recent, ms", {
    least: 1,
    most: 86_400_000,
  }),
} satisfies Record<keyof KeyedComparisonOptions, OptionSpec>;

export function strategyOf(
  parameters: ParametersOf<typeof STRATEGY_OPTIONS>,
): KeyedComparisonOptions {
  const { strategy, direction, fanOut, branching, listed, recentMs } = parameters;
  return { strategy, direction, fanOut, branching, listed, recentMs };
}
