/**
 * Parses numeric command-line options.
 * @module
 */
import { expected } from "@hearsay/terminal";

/** Returns a parser for an option whose value is a whole number of at least `min`. */
export function wholeNumber(flag: string, min: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (text.trim() !== "" && Number.isInteger(value) && value >= min && value <= 0xffff_ffff) {
      return value;
    }
    throw expected(flag, `a whole number in ${min}..4294967295`, text);
  };
}
