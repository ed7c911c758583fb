/**
 * Estimates the cost of compiling regular expressions from their source text.
 *
 * Compilation cannot be interrupted, and a few bytes can take a second: `(abc…){1000}` is expanded
 * in full, and `(?i)[b-\x{1e900}]` looks up the other case of every letter in the range.
 * A request that exceeds one of the limits below is refused.
 * @module
 */

/**
 * The maximum size, in bytes, of the regular expressions of one request. The
 * limits on regular expressions allow handwritten filters, and keep their compilation short.
 */
const MAX_PATTERN_TEXT_BYTES = 1024;

/**
 * The maximum number of characters and operators in the regular expressions of one request, with
 * repetitions expanded.
 */
export const MAX_PATTERN_PARTS = 1000;

/** The maximum number of Unicode classes, such as `\pL`, in one request. */
const MAX_UNICODE_CLASSES = 8;

/**
 * The maximum number of non-ASCII letters in the character ranges of case-insensitive regular
 * expressions, in one request.
 */
const MAX_FOLDED_LETTERS = 2048;

/**
 * Matches one token: quoted text, flags, an escape, a class, a repetition, or any other character.
 * No alternative can fail once its start has matched, so there is no backtracking.
 */
const TOKEN =
  /\\Q.*?(?:\\E|$)|\(\?[a-zA-Z-]*[:)]|\\[pPx]\{[^}]*\}?|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]?|\{\d+(?:,\d*)?\}|./gsu;

const IGNORES_CASE = /\(\?[a-zA-Z]*i/u;

/**
 * Matches a range that ends beyond ASCII. The start of the range is not consumed, because it may
 * also be the end of the previous range.
 */
const WIDE_RANGE = /(?<=(\\x\{[\da-f]+\}|.))-(\\x\{[\da-f]+\}|\\?\P{ASCII})/gisu;

/**
 * Describes the limit that these expressions exceed together, or returns `undefined` if they exceed
 * no limit.
 */
export function excessOf(patterns: readonly string[]): string | undefined {
  const measures = [
    [MAX_PATTERN_TEXT_BYTES, "bytes", (pattern: string) => Buffer.byteLength(pattern)],
    [MAX_PATTERN_PARTS, "characters and operators, with repetitions expanded", partsOf],
    [
      MAX_UNICODE_CLASSES,
      "Unicode classes",
      (pattern: string) => pattern.split(/\\p/iu).length - 1,
    ],
    [MAX_FOLDED_LETTERS, "characters in case-insensitive ranges", foldedLettersOf],
  ] as const;
  for (const [limit, unit, measure] of measures) {
    const total = patterns.reduce((sum, pattern) => sum + measure(pattern), 0);
    if (!(total <= limit)) return `at most ${limit} ${unit}, got ${total}`;
  }
  return undefined;
}

/**
 * Returns each character class of an expression as a separate expression. Compiling a class may
 * require Unicode tables.
 */
export function classesOf(pattern: string): string[] {
  const flags = IGNORES_CASE.test(pattern) ? "(?i)" : "";
  const classes = (pattern.match(TOKEN) ?? []).filter((token) => token.startsWith("["));
  const named = pattern.match(/\\p(?:\{[^}]*\}|.)/gisu) ?? [];
  return Array.from(new Set([...named, ...classes]), (one) => flags + one);
}

/**
 * Counts the parts of an expression, which approximates the number of instructions that it compiles
 * to.
 */
export function partsOf(pattern: string): number {
  /** For each open group, the number of parts before the group. */
  const outer: number[] = [];
  let parts = 0;
  /** The number of parts in the last item, to which a following repetition applies. */
  let last = 0;
  for (const [token] of pattern.matchAll(TOKEN)) {
    const [, min, max] = /^\{(\d+)(?:,(\d*))?\}$/u.exec(token) ?? [];
    if (min !== undefined) {
      const more = last * (Math.max(1, Number(min), Number(max ?? 0)) - 1);
      parts += more;
      last += more;
    } else if (token === "\\Q\\E" || /^\(.*\)$/u.test(token)) {
      // A repetition after an empty quote or after flags applies to the item before them.
    } else if (token.startsWith("(")) {
      outer.push(parts);
      parts++;
    } else if (token === ")") {
      last = parts - (outer.pop() ?? 0);
    } else if ("*+?".includes(token)) {
      parts++;
      last++;
    } else {
      parts += token.startsWith("\\Q") ? token.length : 1;
      last = 1;
    }
  }
  return parts;
}

function foldedLettersOf(pattern: string): number {
  if (!IGNORES_CASE.test(pattern)) return 0;
  let letters = 0;
  for (const [, start = "", end = ""] of pattern.matchAll(WIDE_RANGE)) {
    letters += Math.max(0, codeOf(end) - codeOf(start));
  }
  return letters;
}

function codeOf(letter: string): number {
  if (letter.startsWith("\\x")) return Number.parseInt(letter.slice(3), 16);
  return letter.replace(/^\\(?=.)/su, "").codePointAt(0) ?? 0;
}
