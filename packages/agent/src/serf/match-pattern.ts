/**
 * Matches regular expressions in RE2's syntax. Because the expressions come from the network,
 * matching takes linear time and is limited to a few milliseconds.
 * @module
 */
import { HearsayError } from "hearsay";
import { RE2JS } from "re2js";
import { nextTurn } from "../turns.ts";
import { classesOf, excessOf, MAX_PATTERN_PARTS } from "./pattern-cost.ts";

/**
 * The maximum number of compiled regular expressions that are cached, because every member in a
 * list is matched against the same few expressions. Beyond the limit, the oldest expression is
 * removed.
 */
const MAX_COMPILED = 16;

/**
 * The maximum number of instructions in a compiled regular expression. A larger expression is
 * refused. Most expressions have fewer than fifty instructions.
 */
const MAX_INSTRUCTIONS = MAX_PATTERN_PARTS;

/**
 * The maximum number of instructions of a regular expression, times the characters of the string
 * that it is matched against. More are refused. This much work takes 1 ms, or 10 ms before the
 * engine has optimized the code.
 */
const MAX_MATCH_WORK = 30_000;

/**
 * An alternative that never matches. As a prefix, it prevents re2js from applying an optimization
 * for anchored expressions that takes quadratic time.
 */
const NOTHING_OR = String.raw`\b\B|`;

/**
 * Returns whether the expression matches anywhere in a string.
 * @throws HearsayError `ERR_OPTION` if the string is too long for the expression
 */
type Matcher = (text: string) => boolean;

/** Precomputed results for `matchPattern`, keyed by expression and then by string. */
export type Matches = ReadonlyMap<string, ReadonlyMap<string, boolean>>;

const compiled = new Map<string, Matcher>();
const known = new Set<Matches>();

/**
 * Returns whether an expression matches anywhere in a string, or `undefined` if the expression is
 * invalid or too costly.
 */
export function matchPattern(pattern: string, text: string): boolean | undefined {
  for (const matches of known) {
    const isFound = matches.get(pattern)?.get(text);
    if (isFound !== undefined) return isFound;
  }
  try {
    const matcher = compiled.get(pattern) ?? compilePattern(pattern);
    compiled.set(pattern, matcher);
    const [oldest = ""] = compiled.keys();
    if (compiled.size > MAX_COMPILED) compiled.delete(oldest);
    return matcher(text);
  } catch {
    return undefined;
  }
}

/**
 * Lets `matchPattern` use precomputed results.
 * @returns a function that removes the results
 */
export function useMatches(matches: Matches): () => void {
  known.add(matches);
  return () => void known.delete(matches);
}

/**
 * Anchors an expression to the whole string. Like Serf's agent, it adds no parentheses, so `a|b`
 * also matches strings that merely begin with `a`.
 */
export function wholePattern(pattern: string): string {
  return `^${pattern}$`;
}

/** @throws HearsayError `ERR_OPTION` if the expressions of one request are too costly together */
export function checkPatterns(patterns: readonly string[]): void {
  const excess = excessOf(patterns);
  if (excess !== undefined) throw tooCostly(excess);
}

/**
 * Compiles an expression over several event-loop iterations. re2js unpacks each Unicode table on
 * first use, which takes longer than all the other work.
 * @throws HearsayError as `compilePattern` does
 */
export async function compileInSteps(pattern: string): Promise<Matcher> {
  checkPatterns([pattern]);
  for (const part of classesOf(pattern)) {
    await nextTurn();
    try {
      RE2JS.compile(part);
    } catch {
      // Compiling the whole expression below gives a better error message.
    }
  }
  await nextTurn();
  return compilePattern(pattern);
}

/** @throws HearsayError `ERR_OPTION` for an expression that is invalid or too costly */
export function compilePattern(pattern: string): Matcher {
  checkPatterns([pattern]);
  const [, start, literal, end] = /^(\^?)([^\\^$.|?*+()[\]{}]*)(\$?)$/u.exec(pattern) ?? [];
  if (literal !== undefined) {
    if (start) return (text) => (end ? text === literal : text.startsWith(literal));
    return (text) => (end ? text.endsWith(literal) : text.includes(literal));
  }
  const expression = compile(pattern);
  const size = expression.programSize();
  if (size > MAX_INSTRUCTIONS)
    throw tooCostly(`at most ${MAX_INSTRUCTIONS} instructions, got ${size}`);
  return (text) => {
    if (size * text.length <= MAX_MATCH_WORK) return expression.matcher(text).find();
    const max = Math.floor(MAX_MATCH_WORK / text.length);
    throw tooCostly(
      `at most ${max} instructions for a string of ${text.length} characters, got ${size}`,
    );
  };
}

function compile(pattern: string): RE2JS {
  try {
    return RE2JS.compile(NOTHING_OR + pattern);
  } catch (error) {
    const why = (error as Error).message.replace(NOTHING_OR, "");
    const message = `expected a regular expression of RE2, got ${JSON.stringify(pattern)} (${why})`;
    throw new HearsayError("ERR_OPTION", message);
  }
}

function tooCostly(excess: string): HearsayError {
  const message = `the regular expressions would take too long: expected ${excess}; use simpler ones`;
  return new HearsayError("ERR_OPTION", message);
}
