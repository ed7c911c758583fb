/**
 * Lazily compiled regular expressions with Unicode properties. V8 expands the Unicode properties of
 * a regular expression literal when it loads the file. That would delay every command by about a
 * millisecond, although few commands need these expressions.
 * @module
 */

/** Returns a function that compiles the pattern at its first call. */
export function lazyPattern(source: string, flags = "u"): () => RegExp {
  let pattern: RegExp | undefined;
  return () => (pattern ??= new RegExp(source, flags));
}

export function isPrintableAscii(text: string): boolean {
  return /^[ -~]*$/u.test(text);
}
