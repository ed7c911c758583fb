/**
 * Option tables. Each row defines an option's default and the values that the option accepts. The
 * validation, the error message and the option's line in `docs/options.md` all come from that row.
 *
 *     export const MAIL_OPTIONS: OptionTable<MailConfig> = optionTable({
 *       burst: option.integer(1, 1000, 16),
 *       order: option.oneOf(["fair", "depth"], "fair"),
 *     });
 *
 * The ranges are wide, because they are only meant to catch mistakes such as a wrong unit. 255 and
 * 65,535 are the maximums of 8-bit and 16-bit fields, 65,507 is the largest UDP payload over IPv4,
 * and 65,000 leaves space for headers within that payload.
 * @module
 */
import { HearsayError, optionError } from "./errors.ts";
import { shortenedValue } from "./shortened.ts";

/** A row of an option table. */
export interface OptionRow<T> {
  /** The accepted values, worded to follow "expected". */
  readonly expected: string;
  readonly default: T;
  /** Checks a value that is not `undefined`. @throws HearsayError `ERR_OPTION` */
  readonly parse: (name: string, value: unknown) => T;
}

export type OptionRows<T> = { readonly [K in keyof T]-?: OptionRow<T[K]> };

/** The rows of one options object, with its defaults and its check. */
export interface OptionTable<T> {
  readonly rows: OptionRows<T>;
  readonly defaults: T;
  /**
   * Checks the given options and fills in the defaults; `undefined` counts as missing.
   * @throws HearsayError `ERR_OPTION`
   */
  readonly resolve: (given?: { readonly [K in keyof T]?: unknown }) => T;
}

export interface OptionTableSettings<T> {
  /**
   * The name of the option that contains these options. Errors use it as the prefix of an unknown
   * option name.
   */
  readonly group?: string;
  /** Whether `group` also prefixes the name of an option with an invalid value. */
  readonly isQualified?: boolean;
  /**
   * Whether `resolve` returns its own results unchanged, so that simulated nodes share one object.
   */
  readonly isShared?: boolean;
  /**
   * Whether passing a boolean, a number or `""` instead of the object is an error. Otherwise such a
   * value means that no options are given, as in `limits: isSmall && { maxEntries: 100 }`.
   */
  readonly needsObject?: boolean;
  /** Checks the rules that involve several options. @throws HearsayError `ERR_OPTION` */
  readonly check?: (options: T) => void;
}

/**
 * Creates a table from its rows.
 * @__NO_SIDE_EFFECTS__
 */
export function optionTable<T extends object>(
  rows: OptionRows<T>,
  { group, isQualified, isShared, needsObject, check }: OptionTableSettings<T> = {},
): OptionTable<T> {
  const entries = Object.entries<OptionRow<unknown>>(rows);
  const defaults = Object.fromEntries(entries.map(([name, row]) => [name, row.default])) as T;
  const resolved = isShared ? new WeakSet<object>([defaults]) : undefined;
  const resolve = (given: object = defaults): T => {
    if (given === defaults || resolved?.has(given)) return given as T;
    if (typeof given !== "object" || given === null) {
      if (isPlaceholder(given) && !needsObject) return defaults;
      throw optionError(group ?? "options", "an object", given);
    }
    checkNames(given, rows, group);
    const options = { ...defaults };
    for (const [name, row] of entries) {
      const value = (given as Record<string, unknown>)[name];
      if (value === undefined) continue;
      const parsed = row.parse(isQualified ? `${group}.${name}` : name, value);
      (options as Record<string, unknown>)[name] = parsed;
    }
    check?.(options);
    resolved?.add(options);
    return options;
  };
  return { rows, defaults, resolve };
}

/** The factories for option rows. Their last argument is the default, which may be `undefined`. */
export const option = {
  /** Accepts any value for which `accepts` returns `true`. */
  rule<T>(expected: string, accepts: (value: unknown) => boolean, byDefault: T): OptionRow<T> {
    const parse = (name: string, value: unknown): T => {
      if (!accepts(value)) throw optionError(name, expected, value);
      return value as T;
    };
    return { expected, default: byDefault, parse };
  },

  /** Accepts any value. Use it for a value that is validated where it is used. */
  unchecked<T>(expected: string, byDefault: T): OptionRow<T> {
    return option.rule(expected, () => true, byDefault);
  },

  /** Treats `null` as a missing value. */
  orNull<T>(row: OptionRow<T>): OptionRow<T> {
    const parse: typeof row.parse = (name, value) => {
      return value === null ? row.default : row.parse(name, value);
    };
    return { ...row, parse };
  },

  /** Accepts a value that `parse` validates and may convert. */
  parsed<T>(expected: string, parse: OptionRow<T>["parse"], byDefault: NoInfer<T>): OptionRow<T> {
    return { expected, default: byDefault, parse };
  },

  integer<T extends number | undefined>(low: number, high: number, byDefault: T): OptionRow<T> {
    const accepts = (value: unknown): boolean => isInteger(value, low, high);
    return option.rule(`a whole number in ${low}..${high}`, accepts, byDefault);
  },

  /**
   * Accepts a number in a range. Other primitive values, such as a string from an environment
   * variable, are converted.
   */
  number<T extends number | undefined>(low: number, high: number, byDefault: T): OptionRow<T> {
    const expected = `a number in ${low}..${high}`;
    const parse = (name: string, value: unknown): T => {
      const number = Number(value);
      if (number >= low && number <= high) return number as T;
      throw optionError(name, expected, value);
    };
    return { expected, default: byDefault, parse };
  },

  boolean<T extends boolean | undefined>(byDefault: T): OptionRow<T> {
    return option.rule("true or false", (value) => typeof value === "boolean", byDefault);
  },

  oneOf<const T>(values: readonly T[], byDefault: T): OptionRow<T> {
    const expected = `${values.slice(0, -1).join(", ")} or ${String(values.at(-1))}`;
    return option.rule(expected, (value) => values.includes(value as T), byDefault);
  },

  function<T>(byDefault: T): OptionRow<T> {
    return option.rule("a function", (value) => typeof value === "function", byDefault);
  },

  /** Accepts a nested object that has its own option table. */
  table<T>({ defaults, resolve }: OptionTable<T>): OptionRow<T> {
    return option.parsed("an object", (_, value) => resolve(value as object), defaults);
  },
};

function isPlaceholder(value: unknown): boolean {
  return typeof value === "boolean" || typeof value === "number" || value === "";
}

function isInteger(value: unknown, low: number, high: number): boolean {
  return Number.isInteger(value) && (value as number) >= low && (value as number) <= high;
}

/**
 * Checks that a value is a whole number in `low..high`.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkInteger(name: string, value: unknown, low: number, high: number): void {
  if (!isInteger(value, low, high)) {
    throw optionError(name, `a whole number in ${low}..${high}`, value);
  }
}

/**
 * Merges the given options over the defaults. `undefined` counts as not given.
 * @throws HearsayError `ERR_OPTION` for an option that does not exist
 */
export function withDefaults<T extends object>(defaults: T, given: Partial<T>): T {
  checkNames(given, defaults);
  const chosen = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...defaults, ...(Object.fromEntries(chosen) as Partial<T>) };
}

/**
 * Checks that `known` has a property for each given option, so that a misspelt option is not
 * silently ignored.
 * @param group the parent option, if there is one
 * @throws HearsayError `ERR_OPTION`, which suggests the closest known name and never includes the
 *   value, because the value may be a key
 */
export function checkNames(given: object, known: object, group?: string): void {
  for (const name of Object.keys(given)) {
    if (Object.hasOwn(known, name)) continue;
    const names = Object.keys(known);
    const nearest = nearestName(name, names);
    const path = group === undefined ? name : `${group}.${name}`;
    const example =
      nearest === "bind" ? ' It takes an address and a port, such as "0.0.0.0:7946"' : "";
    const all = names.length > 0 ? `the options are ${names.join(", ")}` : "the call takes none";
    const advice = nearest === undefined ? all : `did you mean ${nearest}?${example}`;
    const message = `${shortenedValue(path)}: there is no such option; ${advice}`;
    throw new HearsayError("ERR_OPTION", message, {
      option: path,
      expected: nearest ?? names.join(", "),
      received: name,
    });
  }
}

/**
 * The names that other libraries use for `bind` or a part of it. Spelling alone would suggest
 * `transport` for `port`.
 */
const NAMES_OF_BIND = /^(?:(?:bind|listen)?(?:port|host|addr|address)|hostname|ip|listen)$/u;

/** Returns the entry of `names` that is closest to the misspelled `name`, if any entry is close. */
export function nearestName(name: string, names: readonly string[]): string | undefined {
  const wanted = name.toLowerCase();
  if (NAMES_OF_BIND.test(wanted) && names.includes("bind")) return "bind";
  // Skip names that are much shorter than the input. Their edit distance is at least the difference
  // in length, and computing it costs the product of the lengths.
  const ranked = names
    .filter((known) => wanted.length <= 2 * known.length + 1)
    .map((known) => ({ known, distance: editDistance(wanted, known.toLowerCase()) }))
    .sort((a, b) => a.distance - b.distance);
  const [best] = ranked;
  if (best !== undefined && best.distance <= Math.max(1, Math.floor(wanted.length / 3))) {
    return best.known;
  }
  return names.find((known) => {
    const other = known.toLowerCase();
    return wanted.length > 3 && (other.includes(wanted) || wanted.includes(other));
  });
}

/**
 * Returns the edit distance, counting insertions, deletions, substitutions and swaps of adjacent
 * characters.
 */
function editDistance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = a[i - 1] === b[j - 1] ? 0 : 1;
      let min = Math.min(
        (row[j - 1] as number) + 1,
        (last[j] as number) + 1,
        (last[j - 1] as number) + change,
      );
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (isSwap) min = Math.min(min, (beforeLast[j - 2] as number) + 1);
      row.push(min);
    }
    beforeLast = last;
    last = row;
  }
  return last[b.length] as number;
}
