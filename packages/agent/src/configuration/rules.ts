/**
 * Parsers for the values of options.
 *
 *     "127.0.0.1:7980" ──▶ rule ──▶ { host: "127.0.0.1", port: 7980 }
 *                            └──▶ a BrokenRule, which says what was expected
 *
 * Client commands load this file at startup, so it imports very little.
 * @module
 */
import { isIP } from "node:net";
import { splitHostPort } from "hearsay/internal";
import type { HostPort } from "./host-port.ts";

/** A parser for one string. `read` returns `undefined` if the string breaks the rule. */
export interface Rule<T> {
  readonly expected: string;
  read(text: string): T | undefined;
}

/** The value given for an option, by flag, variable or file. */
export type Given = string | readonly string[] | undefined;

/** Converts the value of an option to a setting. @throws BrokenRule */
export type Field<T> = (given: Given) => T;

export class BrokenRule extends Error {
  override readonly name = "BrokenRule";
  readonly expected: string;
  readonly received: unknown;

  constructor(expected: string, received: unknown) {
    super(`expected ${expected}`);
    this.expected = expected;
    this.received = received;
  }
}

/** A field with a single optional value. */
export function atMostOne<T>(rule: Rule<T>): Field<T | undefined> {
  return (given) => (given === undefined ? undefined : read(rule, given));
}

/** A field with a single value and a default. */
export function one<T>(rule: Rule<T>, byDefault: NoInfer<T>): Field<T> {
  return (given) => (given === undefined ? byDefault : read(rule, given));
}

/** A field with a list of values. The list is empty if the option is not given. */
export function several<T>(rule: Rule<T>): Field<T[]> {
  return (given = []) => [given].flat().map((text) => read(rule, text));
}

function read<T>(rule: Rule<T>, given: string | readonly string[]): T {
  const value = typeof given === "string" ? rule.read(given) : undefined;
  if (value === undefined) throw new BrokenRule(rule.expected, given);
  return value;
}

/** A rule that accepts a string unchanged if the predicate holds. */
export function textThat(expected: string, holds: (text: string) => boolean): Rule<string> {
  return { expected, read: (text) => (holds(text) ? text : undefined) };
}

export const ANY_TEXT: Rule<string> = textThat("a text", () => true);

export function choice<const T extends string>(values: readonly T[]): Rule<T> {
  return {
    expected: `one of ${values.join(", ")}`,
    read: (text) => values.find((value) => value === text.toLowerCase()),
  };
}

const ON_OFF_TEXTS: ReadonlyMap<string, boolean> = new Map([
  ["true", true],
  ["1", true],
  ["false", false],
  ["0", false],
]);

export const ON_OFF: Rule<boolean> = {
  expected: "true or false",
  read: (text) => ON_OFF_TEXTS.get(text),
};

export function wholeNumber(bounds: {
  readonly least: number;
  readonly most: number;
}): Rule<number> {
  const { least, most } = bounds;
  return {
    expected: `a whole number in ${least}..${most}`,
    read: (text) => {
      // A configuration file may write 500 as 500.0 or 5e2.
      const number = /^\d+(?:\.\d*)?(?:e\+?\d+)?$/iu.test(text) ? Number(text) : NaN;
      return Number.isInteger(number) && number >= least && number <= most ? number : undefined;
    },
  };
}

/**
 * A rule for `host:port`. The port may be omitted after an IP address if there is a default port.
 */
export function hostPort(example: string, defaultPort?: number): Rule<HostPort> {
  return {
    expected: `host:port, such as ${example}`,
    read: (text) => {
      const { host = "", port = isIP(host) === 0 ? undefined : defaultPort } =
        splitHostPort(text) ?? {};
      return port === undefined ? undefined : { host, port };
    },
  };
}

/** Parses `key=value` strings into one record. */
export function tags(given: Given): Record<string, string> {
  return Object.fromEntries(several(KEY_VALUE)(given));
}

const KEY_VALUE: Rule<[key: string, value: string]> = {
  expected: "key=value",
  read: (text) => {
    const [, key, value] = /^([^=]+)=(.*)$/su.exec(text) ?? [];
    return key === undefined || value === undefined ? undefined : [key, value];
  },
};
