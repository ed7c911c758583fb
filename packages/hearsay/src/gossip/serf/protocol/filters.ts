/**
 * The filters that select which members receive a query.
 *
 *     00 [ names ]         the members with these names
 *     01 { Tag, Expr }     the members whose tag matches a regular expression
 *
 * A missing tag counts as an empty string. Expressions come from the network, so they must be
 * matched in linear time. JavaScript's `RegExp` cannot guarantee that, so the application provides
 * a matcher. Without a matcher, only literal strings with optional `^` and `$` anchors are
 * supported.
 * @module
 */
import { list, named, Reader, struct, text } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { DecodeError, MAX_NAME_BYTES } from "../../../core/kernel/index.ts";
import type { SerfMember } from "./intents.ts";
import { encodeTyped } from "./wire.ts";
import type { Query } from "./wire.ts";

/**
 * Tests in linear time whether an RE2 regular expression matches anywhere in a string. Returns
 * `undefined` for an unsupported expression.
 */
export type PatternMatcher = (pattern: string, text: string) => boolean | undefined;

// A longer expression would not fit into Serf's `QuerySizeLimit`.
/** The size of a regular expression in a query filter, in bytes. */
export const MAX_PATTERN_BYTES = 1024;

// Real queries have only a few filters.
/**
 * The number of filters in a query that a node evaluates, because each filter takes time. A query
 * with more filters matches no member.
 */
export const MAX_MATCHED_FILTERS = 64;

/** Selects the members that receive a query. A member must match all given conditions. */
export interface QueryFilter {
  /** The names of the members that receive the query. */
  readonly nodes?: readonly string[] | undefined;
  /** An RE2 regular expression for each tag, which must match somewhere in the tag's value. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
}

interface TagFilter {
  readonly tag: string;
  readonly pattern: string;
}

// Serf's `filterNodeType` and `filterTagType`.
const NODES = 0;
const TAG = 1;

const NODE_FILTER: Field<readonly string[]> = list(text(MAX_NAME_BYTES), 65_536);
const TAG_FILTER: Field<TagFilter> = struct<TagFilter>({
  tag: named("Tag", text(MAX_PATTERN_BYTES)),
  pattern: named("Expr", text(MAX_PATTERN_BYTES)),
});

export function encodeFilters({ nodes = [], tags = {} }: QueryFilter): Uint8Array[] | undefined {
  const encoded = nodes.length === 0 ? [] : [encodeTyped(NODES, NODE_FILTER, nodes)];
  for (const [tag, pattern] of Object.entries(tags)) {
    encoded.push(encodeTyped(TAG, TAG_FILTER, { tag, pattern }));
  }
  return encoded.length === 0 ? undefined : encoded;
}

/** Whether a member matches the filters. */
export type FilterResult = "matches" | "differs" | "unknown";

type MemberFilter = (member: SerfMember) => boolean | undefined;

/**
 * Parses the filters once, and returns a function that tests any number of members. The result is
 * `unknown` if a filter cannot be decoded, or needs a matcher that is missing.
 */
export function matchFilters(
  filters: Query["filters"],
  matcher: PatternMatcher | undefined,
): (member: SerfMember) => FilterResult {
  if (filters !== undefined && filters.length > MAX_MATCHED_FILTERS) return () => "unknown";
  const all = (filters ?? []).map((filter) => readFilter(filter, matcher));
  return (member) => {
    for (const filter of all) {
      const isFound = filter?.(member);
      if (isFound === undefined) return "unknown";
      if (!isFound) return "differs";
    }
    return "matches";
  };
}

function readFilter(
  filter: Uint8Array | undefined,
  matcher: PatternMatcher | undefined,
): MemberFilter | undefined {
  try {
    const reader = new Reader(filter ?? new Uint8Array(0));
    const type = reader.uint8();
    if (type === NODES) {
      const names = new Set(NODE_FILTER.read(reader));
      return ({ name }) => names.has(name);
    }
    if (type !== TAG) return undefined;
    const { tag, pattern } = TAG_FILTER.read(reader);
    const find = finderOf(pattern, matcher);
    return ({ tags }) => find(tags.get(tag) ?? "");
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/**
 * Returns a function that matches `pattern`. That function returns `undefined` if the pattern needs
 * a matcher and there is none.
 */
function finderOf(
  pattern: string,
  matcher: PatternMatcher | undefined,
): (value: string) => boolean | undefined {
  const [, start, literal, end] = /^(\^?)([^\\^$.|?*+()[\]{}]*)(\$?)$/.exec(pattern) ?? [];
  return (value) => {
    if (literal === undefined) return matcher?.(pattern, value);
    if (start) return end ? value === literal : value.startsWith(literal);
    return end ? value.endsWith(literal) : value.includes(literal);
  };
}
