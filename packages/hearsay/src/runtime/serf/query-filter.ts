/**
 * Refuses filters that no member could read, before a query waits in vain for answers.
 * @module
 */
import { utf8Size } from "../../codec/index.ts";
import { checkNames, MAX_NAME_BYTES, optionError } from "../../kernel/index.ts";
import { MAX_MATCHED_FILTERS, MAX_PATTERN_BYTES } from "../../serf/index.ts";
import type { PatternMatcher, QueryFilter } from "../../serf/index.ts";

/**
 * @param matcher this node's own; without one, other members may still understand the expression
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
  // The names are a filter, too.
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
