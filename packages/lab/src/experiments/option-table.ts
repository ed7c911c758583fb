/**
 * Declares the options of an experiment in one table, with the name, kind, default and description
 * of each option.
 *
 *     const OPTIONS = {
 *       n:         whole(1000, "nodes", { least: 2 }),           --n 5000, --n 100,1000,10000
 *       fanout:    whole(3, "peers in a round"),                 --fanout 4, --fanout 1..5
 *       loss:      share(0, "share of lost messages"),           --loss 10%, --loss 0..0.5:0.1
 *       latencyMs: span([1, 10], "latency of a message, ms"),    --latency-ms 1..10
 *       style:     word("push", ["push", "pull"], "direction"),  --style pull, --style push,pull
 *       feedback:  flag(false, "count only useless contacts"),   --feedback
 *     };
 *
 * The command line, its help, sweeps and the type of an experiment's parameters (`ParametersOf`)
 * all come from this table. With `satisfies Record<keyof SomeConfig, OptionSpec>`, the compiler
 * checks that no option of a protocol is missing.
 *
 * Where a default is a literal number, it is chosen to show the effect in a short run. Bounds are
 * there to catch mistakes. The settings that the papers use are in `papers/`.
 * @module
 */

export interface OptionSpec<T = unknown> {
  readonly kind: "whole" | "number" | "share" | "span" | "word" | "flag";
  readonly default: T;
  readonly doc: string;
  readonly choices?: readonly string[];
  /** Follows the choices in the error for an unknown word. */
  readonly hint?: string;
  /** The values that a command compares if the option is not given. */
  readonly sweep?: readonly T[];
  readonly least?: number;
  readonly most?: number;
}

export type OptionTable = Readonly<Record<string, OptionSpec>>;

/** The parameters of an experiment with these options. */
export type ParametersOf<T extends OptionTable> = { readonly [K in keyof T]: T[K]["default"] };

interface Bounds {
  readonly least?: number;
  readonly most?: number;
}

/** Declares an option that is a whole number, such as a count. */
export function whole(value: number, doc: string, bounds: Bounds = {}): OptionSpec<number> {
  return { kind: "whole", default: value, doc, ...bounds };
}

/** Declares an option that is a non-negative number, such as a duration. */
export function number(value: number, doc: string, bounds: Bounds = {}): OptionSpec<number> {
  return { kind: "number", default: value, doc, ...bounds };
}

/** Declares an option that is a fraction or a probability, in `0..1`. */
export function share(value: number, doc: string): OptionSpec<number> {
  return { kind: "share", default: value, doc };
}

export function span(
  value: readonly [least: number, most: number],
  doc: string,
): OptionSpec<readonly [least: number, most: number]> {
  return { kind: "span", default: value, doc };
}

export function word<const W extends string>(
  value: NoInfer<W>,
  choices: readonly W[],
  doc: string,
): OptionSpec<W> {
  return { kind: "word", default: value, choices, doc };
}

export function flag(value: boolean, doc: string): OptionSpec<boolean> {
  return { kind: "flag", default: value, doc };
}

/** Returns the values of the options in a table, and no other parameters. */
export function valuesIn<const T extends OptionTable>(
  table: T,
  parameters: NoInfer<ParametersOf<T>>,
): ParametersOf<T> {
  const values = Object.keys(table).map((name) => [name, parameters[name]]);
  return Object.fromEntries(values) as ParametersOf<T>;
}

/** Returns the default value of each option in a table. */
export function defaultsOf<const T extends OptionTable>(table: T): ParametersOf<T> {
  const values = Object.entries(table).map(([name, spec]) => [name, spec.default]);
  return Object.fromEntries(values) as ParametersOf<T>;
}

/**
 * Matches the names of options that can be fractional: the loss rate and durations. All other
 * numeric options are whole numbers.
 */
const BROKEN = /^loss$|Ms$|[sS]econds$/u;

/** Builds a table from plain default values. The kind of each option is inferred from its value. */
export function tableOf(
  defaults: object,
  docs: Readonly<Record<string, string | undefined>> = {},
  choices: Readonly<Record<string, readonly string[] | undefined>> = {},
): OptionTable {
  const specs = Object.entries(defaults).map(([name, value]): [string, OptionSpec] => {
    const doc = docs[name] ?? "";
    if (typeof value === "boolean") return [name, flag(value, doc)];
    if (Array.isArray(value)) return [name, span(value as [number, number], doc)];
    if (typeof value === "number") {
      return [name, BROKEN.test(name) ? number(value, doc) : whole(value, doc)];
    }
    const allowed = choices[name];
    return [name, { kind: "word", default: value, doc, ...(allowed && { choices: allowed }) }];
  });
  return Object.fromEntries(specs);
}
