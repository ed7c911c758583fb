/**
 * Regular expressions with Unicode properties. V8 expands those of a literal when it loads the file, which delays each command by
 * about a millisecond, although few commands need them.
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
