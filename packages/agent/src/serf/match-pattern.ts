/**
 * Regular expressions in RE2's syntax, matched in linear time: they come from the network.
 * @module
 */
import { RE2JS } from "re2js";

/** Expressions that stay compiled, because each member of a list is compared with the same few. Beyond it, the oldest is removed. */
const MAX_COMPILED = 16;

const compiled = new Map<string, RE2JS | undefined>();

/**
 * Instructions of a compiled expression. Most have fewer than fifty. Time is linear in them, too: a text of 500 letters takes 20 ms at most.
 */
const MAX_INSTRUCTIONS = 1000;

/** Whether an expression is found anywhere in a text; `undefined` for one that is invalid or too large. */
export function matchPattern(pattern: string, text: string): boolean | undefined {
  if (!compiled.has(pattern)) {
    compiled.set(pattern, compile(pattern));
    const [oldest = ""] = compiled.keys();
    if (compiled.size > MAX_COMPILED) compiled.delete(oldest);
  }
  return compiled.get(pattern)?.matcher(text).find();
}

/**
 * Matches whole texts as Serf's agent does, which puts nothing around the expression: `a|b` also finds texts that begin with `a`.
 * @throws an error for an expression that is invalid or too large
 */
export function wholePattern(pattern: string): (text: string) => boolean {
  const whole = compile(`^${pattern}$`);
  if (whole === undefined) throw new Error(`${JSON.stringify(pattern)} is no expression of RE2`);
  return (text) => whole.matcher(text).find();
}

function compile(pattern: string): RE2JS | undefined {
  try {
    const expression = RE2JS.compile(pattern);
    return expression.programSize() > MAX_INSTRUCTIONS ? undefined : expression;
  } catch {
    return undefined;
  }
}
