/**
 * Regular expressions in RE2's syntax, matched in linear time and within a few milliseconds: they come from the network.
 * @module
 */
import { HearsayError } from "hearsay";
import { RE2JS } from "re2js";
import { nextTurn } from "../turns.ts";
import { classesOf, excessOf, MAX_PATTERN_PARTS } from "./pattern-cost.ts";

/**
 * Expressions that stay compiled, because each member of a list is compared with the same few.
 * Beyond the limit, the oldest is removed.
 */
const MAX_COMPILED = 16;

/** Instructions of a compiled expression. Most have fewer than fifty. A larger one is refused. */
const MAX_INSTRUCTIONS = MAX_PATTERN_PARTS;

/**
 * Instructions of a regular expression, times the characters of the string that it is matched
 * against. More are refused. This much work takes 1 ms, or 10 ms before the engine has optimized
 * the code.
 */
const MAX_MATCH_WORK = 30_000;

/** Never matches. Before an expression, it keeps re2js from an optimization of anchored ones that takes quadratic time. */
const NOTHING_OR = String.raw`\b\B|`;

/** Whether an expression is found in a text. @throws HearsayError `ERR_OPTION` if the text is too long for it */
type Matcher = (text: string) => boolean;

/** Results of `matchPattern`, by expression and text. */
export type Matches = ReadonlyMap<string, ReadonlyMap<string, boolean>>;

const compiled = new Map<string, Matcher>();
const known = new Set<Matches>();

/** Whether an expression is found anywhere in a text; `undefined` for one that is invalid or too costly. */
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

/** Lets `matchPattern` use results that were computed before. @returns what ends it */
export function useMatches(matches: Matches): () => void {
  known.add(matches);
  return () => void known.delete(matches);
}

/** Matches whole texts as Serf's agent does, which puts nothing around the expression: `a|b` also finds texts that begin with `a`. */
export function wholePattern(pattern: string): string {
  return `^${pattern}$`;
}

/** @throws HearsayError `ERR_OPTION` if the expressions of one request are too costly together */
export function checkPatterns(patterns: readonly string[]): void {
  const excess = excessOf(patterns);
  if (excess !== undefined) throw tooCostly(excess);
}

/**
 * Compiles in steps. re2js unpacks each table of Unicode at its first use, which takes longer than all else.
 * @throws HearsayError as `compilePattern` does
 */
export async function compileInSteps(pattern: string): Promise<Matcher> {
  checkPatterns([pattern]);
  for (const part of classesOf(pattern)) {
    await nextTurn();
    try {
      RE2JS.compile(part);
    } catch {
      // The whole expression gives the better message.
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
    const most = Math.floor(MAX_MATCH_WORK / text.length);
    throw tooCostly(
      `at most ${most} instructions for a string of ${text.length} characters, got ${size}`,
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
