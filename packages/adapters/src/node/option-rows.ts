/**
 * Rows that the option tables of several adapters share.
 * @module
 */
import { option } from "hearsay/internal";
import type { OptionRow } from "hearsay/internal";

export function stringOption(byDefault: string): OptionRow<string> {
  return option.rule("a string", (value) => typeof value === "string", byDefault);
}

/**
 * A key option that becomes part of a topic name. The key must not contain a space or `#`, because
 * those characters are the separators in the name.
 */
export function topicKeyOption(byDefault: string): OptionRow<string> {
  const accepts = (value: unknown): boolean => {
    return typeof value === "string" && /^[\w.:/-]{1,64}$/u.test(value);
  };
  return option.rule("1 to 64 letters, digits, and _.:/-", accepts, byDefault);
}

/** An option that the adapter passes on unchecked, because the node validates it. */
export function passedOption<T>(expected: string, byDefault: T): OptionRow<T> {
  return option.rule(expected, () => true, byDefault);
}
