/**
 * Rows that the option tables of several adapters share.
 * @module
 */
import { option } from "hearsay/kernel";
import type { OptionRow } from "hearsay/kernel";

export function stringOption(byDefault: string): OptionRow<string> {
  return option.rule("a string", (value) => typeof value === "string", byDefault);
}

/** A key that is part of a topic's name, where a space or `#` would end it. */
export function topicKeyOption(byDefault: string): OptionRow<string> {
  const accepts = (value: unknown): boolean => {
    return typeof value === "string" && /^[\w.:/-]{1,64}$/u.test(value);
  };
  return option.rule("1 to 64 letters, digits, and _.:/-", accepts, byDefault);
}

/** An option that the adapter passes to the node, which checks it. */
export function passedOption<T>(expected: string, byDefault: T): OptionRow<T> {
  return option.rule(expected, () => true, byDefault);
}
