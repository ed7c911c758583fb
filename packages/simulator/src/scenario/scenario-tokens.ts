/**
 * Parses the tokens of one command: names, durations, percentages and places.
 *
 *     latency   a b -> c   lognormal 20ms
 *       verb     place         value
 *
 * If a token is invalid, the error gives the line number and says what was expected.
 * @module
 */
import { HearsayError, parseAddress } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import { distributionOf } from "../network/distributions.ts";
import type { Latency } from "../network/distributions.ts";
import { EVERYWHERE } from "../network/place.ts";
import type { Place } from "../network/place.ts";
import { ScenarioError } from "./scenario-text.ts";
import type { ScenarioLine } from "./scenario-text.ts";

/**
 * The maximum number of names in a range. A larger range is rejected, because it is probably a
 * typo, and so many nodes need a crowd.
 */
const MAX_NAMES = 1024;
/** The keywords that can appear between names. They cannot be used as node names. */
const RESERVED: ReadonlySet<string> = new Set([
  "->",
  "<->",
  "|",
  "at",
  "as",
  "for",
  "off",
  "via",
  "with",
]);
const MS_OF_UNIT: ReadonlyMap<string, number> = new Map([
  ["ms", 1],
  ["s", 1000],
  ["m", 60_000],
  ["h", 3_600_000],
]);
const BITS_OF_UNIT: ReadonlyMap<string, number> = new Map([
  ["kbit", 1e3],
  ["mbit", 1e6],
  ["gbit", 1e9],
]);

export class Tokens {
  readonly verb: string;
  /** All tokens after the verb. */
  readonly all: readonly string[];
  readonly #line: number;

  constructor({ number, text }: ScenarioLine) {
    const [verb = "", ...tokens] = text.trim().split(/\s+/);
    this.#line = number;
    this.verb = verb;
    this.all = tokens;
  }

  /**
   * Splits off a trailing clause. Returns the tokens before `keyword`, and the token after it,
   * which must be the last token. The second result is `undefined` if the keyword is missing.
   */
  clause(tokens: readonly string[], keyword: string): [readonly string[], string | undefined] {
    const at = tokens.indexOf(keyword);
    if (at < 0) return [tokens, undefined];
    this.expect(at === tokens.length - 2, `one word after ${JSON.stringify(keyword)}, at the end`);
    return [tokens.slice(0, at), tokens[at + 1]];
  }

  /** Parses node names, and expands a range such as `n1..n32`. */
  names(tokens: readonly string[]): string[] {
    const names = tokens.flatMap((word) => {
      const [, stem, from, sameStem, to] = /^(\D+)(\d+)\.\.(\D*)(\d+)$/.exec(word) ?? [];
      if (stem === undefined) return [word];
      const count = Number(to) - Number(from) + 1;
      this.expect(stem === sameStem && count > 0 && count <= MAX_NAMES, "a range such as n1..n32");
      return Array.from({ length: count }, (_, i) => `${stem}${Number(from) + i}`);
    });
    this.expect(names.length > 0 && names[0] !== "", "the name of a node");
    for (const name of names) {
      this.expect(!RESERVED.has(name), `the name of a node, got ${JSON.stringify(name)}`);
    }
    this.expect(new Set(names).size === names.length, "each name once");
    return names;
  }

  name(tokens: readonly string[], usage: string): string {
    this.expect(tokens.length === 1, usage);
    return this.names(tokens)[0] as string;
  }

  /** Parses at least two groups of names, separated by `|`. A node must not be in two groups. */
  groups(usage: string): string[][] {
    const texts = this.all.join(" ").split("|");
    this.expect(texts.length > 1, usage);
    const groups = texts.map((text) => this.names(text.trim().split(" ")));
    const names = groups.flat();
    this.expect(new Set(names).size === names.length, "each name in only one group");
    return groups;
  }

  /** Parses a place: `a b`, `a b -> c`, `a b <-> c`, or no tokens for the whole network. */
  place(tokens: readonly string[]): Place {
    if (tokens.length === 0) return EVERYWHERE;
    const arrow = tokens.findIndex((word) => word === "->" || word === "<->");
    if (arrow < 0) return { kind: "nodes", names: this.names(tokens) };
    const from = this.names(tokens.slice(0, arrow));
    const to = this.names(tokens.slice(arrow + 1));
    return { kind: "way", from, to, both: tokens[arrow] === "<->" };
  }

  settings(tokens: readonly string[]): Map<string, string> {
    const pairs = tokens.map((word) => {
      const at = word.indexOf("=");
      this.expect(at > 0, "settings such as role=db");
      return [word.slice(0, at), word.slice(at + 1)] as const;
    });
    return new Map(pairs);
  }

  address(text: string): Address {
    try {
      return parseAddress(text);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      throw this.error(`expected an address such as 10.0.0.9:7946, got ${text}`);
    }
  }

  duration(text = ""): number {
    const ms = durationOf(text);
    if (ms === undefined) throw this.error(`expected a time such as 1500ms or 2s, got ${text}`);
    return ms;
  }

  signedDuration(text = ""): number {
    const [, sign, rest] = /^([+-])(.*)$/.exec(text) ?? [];
    const ms = durationOf(rest ?? "");
    if (ms === undefined) throw this.error(`expected a jump such as +1h or -30s, got ${text}`);
    return sign === "-" ? -ms : ms;
  }

  share(text = ""): number {
    const share = percent(text);
    if (!(share <= 1)) throw this.error(`expected a percentage in 0%..100%, got ${text}`);
    return share;
  }

  /** Parses a percentage, and returns it as a fraction between `-max` and `max`. */
  signedShare(text: string, max: number): number {
    const [, sign, rest] = /^([+-]?)(.*)$/.exec(text) ?? [];
    const share = percent(rest ?? "");
    if (!(share <= max)) {
      const limit = `${100 * max}%`;
      throw this.error(`expected a percentage in -${limit}..${limit}, got ${text}`);
    }
    return sign === "-" ? -share : share;
  }

  /** Parses a bandwidth into bits per second. Returns `undefined` for `off`. */
  bandwidth(text = ""): number | undefined {
    if (text === "off") return undefined;
    const bits = quantity(text, BITS_OF_UNIT);
    if (bits === undefined || bits === 0) {
      throw this.error(`expected a bandwidth such as 1mbit or 64kbit, or off, got ${text}`);
    }
    return bits;
  }

  /** Parses a datagram size in bytes. Returns `undefined` for `off`. */
  mtu(text = ""): number | undefined {
    if (text === "off") return undefined;
    const bytes = /^\d{1,5}$/.test(text) ? Number(text) : 0;
    if (bytes < 1 || bytes > 65_535)
      throw this.error(`expected bytes such as 1200, or off, got ${text}`);
    return bytes;
  }

  /** Parses a latency such as `5ms`, `1..10ms`, `exponential 5..20ms` or `lognormal 20ms 0.8`. */
  latency(tokens: readonly string[]): Latency {
    const latency = this.#latency(tokens);
    try {
      distributionOf(latency);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      throw this.error(`expected ${error.expected}, got ${tokens.join(" ")}`);
    }
    return latency;
  }

  /** Returns how many tokens at the end of the list form a latency. */
  latencyTokens(tokens: readonly string[]): number {
    const isKind = (word: string | undefined): boolean => {
      return word === "exponential" || word === "lognormal";
    };
    if (isKind(tokens.at(-3))) return 3;
    return isKind(tokens.at(-2)) ? 2 : Math.min(1, tokens.length);
  }

  #latency(tokens: readonly string[]): Latency {
    const [first = "", second = "", third] = tokens;
    if (first === "exponential" && tokens.length === 2) {
      const [leastMs, meanMs] = this.#range(second);
      return { type: "exponential", meanMs, leastMs: second.includes("..") ? leastMs : 0 };
    }
    if (first === "lognormal" && tokens.length <= 3) {
      const medianMs = this.duration(second);
      if (third === undefined) return { type: "lognormal", medianMs };
      this.expect(/^\d+(\.\d+)?$/.test(third), "a number as sigma, such as 0.5");
      return { type: "lognormal", medianMs, sigma: Number(third) };
    }
    this.expect(tokens.length === 1, "a latency such as 5ms, 1..10ms or exponential 20ms");
    return this.#range(first);
  }

  #range(text: string): readonly [least: number, most: number] {
    const [, min, max] = /^(?:(\d+(?:\.\d+)?)\.\.)?(\d+(?:\.\d+)?)ms$/.exec(text) ?? [];
    if (max === undefined)
      throw this.error(`expected a latency such as 5ms or 1..10ms, got ${text}`);
    const range = [Number(min ?? max), Number(max)] as const;
    this.expect(range[0] <= range[1], "a range with the shorter time first");
    return range;
  }

  expect(condition: boolean, expected: string): asserts condition {
    if (!condition) throw this.error(`expected ${expected}`);
  }

  error(message: string): ScenarioError {
    return new ScenarioError(this.#line, `${this.verb}: ${message}`);
  }
}

/**
 * Parses a duration such as `1500ms`, `2s`, `5m` or `1h` into milliseconds. Returns `undefined` for
 * any other string.
 */
export function durationOf(text: string): number | undefined {
  return quantity(text, MS_OF_UNIT);
}

function quantity(text: string, units: ReadonlyMap<string, number>): number | undefined {
  const [, digits, unit = ""] = /^(\d+(?:\.\d+)?)([a-z]+)$/.exec(text) ?? [];
  const factor = units.get(unit);
  return digits === undefined || factor === undefined ? undefined : Number(digits) * factor;
}

function percent(text: string): number {
  const [, digits] = /^(\d+(?:\.\d+)?)%$/.exec(text) ?? [];
  return Number(digits) / 100;
}
