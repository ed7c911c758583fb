/**
 * Parses an experiment's parameters from the command line. The experiment's option table gives the
 * kind of each parameter.
 *
 *     kind     one value                           a sweep
 *     whole    --n 128                             --n 100,1000   --k 1..5   --n 1000..5000:1000
 *     number   --graft-after-ms 20                 --graft-after-ms 2,5,10
 *     share    --loss 0.25, --loss 25%             --loss 0..0.5:0.1
 *     span     --latency-ms 1..10, --latency-ms 5
 *     word     --trouble stop                      --trouble stop,cut
 *     flag     --in-step
 *
 * An experiment with a `membership` parameter also accepts options such as
 * `--config swim,lifeguard` and `--set suspicionMult=3..5`.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import { resolveMembershipConfig } from "hearsay/internal";
import type { MembershipOptions } from "hearsay/membership";
import { expected, UsageError } from "@hearsay/terminal";
import { Option } from "@hearsay/terminal/program";
import { CONFIGURATION_NAMES, CONFIGURATIONS } from "./configurations.ts";
import type { ConfigurationName } from "./configurations.ts";
import type { Experiment } from "./experiment.ts";
import { number, tableOf } from "./option-table.ts";
import type { OptionSpec, OptionTable } from "./option-table.ts";

/** One combination of parameters. `swept` holds the parameters that vary within the sweep. */
export interface Cell {
  readonly swept: Readonly<Record<string, unknown>>;
  readonly parameters: object;
}

/** An option with the values that a command gives it. */
interface Axis {
  readonly name: string;
  readonly values: readonly unknown[];
  readonly apply: (parameters: object, value: unknown) => object;
}

type Parameterised = Pick<
  Experiment,
  "defaults" | "choices" | "docs" | "options" | "check" | "ignores"
>;

/**
 * The maximum number of combinations of parameters in one experiment command. A larger sweep is
 * refused, which catches a mistyped range.
 */
const MAX_CELLS = 1000;

/** Returns the command-line options for an experiment's parameters, in the order of declaration. */
export function parameterOptions(experiment: Parameterised): Option[] {
  const options = Object.entries(ownTable(experiment)).flatMap(([name, spec]) => {
    const option = optionOf(name, spec);
    return spec.default === true ? [option, offSwitch(name)] : [option];
  });
  return "membership" in experiment.defaults ? [...options, ...membershipOptions()] : options;
}

/** Checks parsed flags and adds the defaults. Returns one cell, or all cells of a sweep. */
export function cellsOf(
  experiment: Parameterised,
  flags: Readonly<Record<string, unknown>>,
): Cell[] {
  const { defaults } = experiment;
  const own = Object.entries(ownTable(experiment)).flatMap(([name, { sweep }]): Axis[] => {
    const given = flags[name] ?? sweep;
    if (given === undefined) return [];
    const values = Array.isArray(given) ? (given as unknown[]) : [given];
    return [{ name, values, apply: (parameters, value) => ({ ...parameters, [name]: value }) }];
  });
  let cells: Cell[] = [{ swept: {}, parameters: { ...defaults } }];
  for (const axis of [...own, ...membershipAxes(flags)]) {
    const { name, apply } = axis;
    const values = [...new Set(axis.values)];
    const isIgnored = (cell: Cell): boolean => experiment.ignores?.(cell.parameters, name) === true;
    if (cells.every(isIgnored)) {
      throw new UsageError(
        `--${kebab(name)} affects none of the chosen protocols; omit it, or choose a protocol that has this option`,
      );
    }
    cells = cells.flatMap((cell) =>
      isIgnored(cell)
        ? [cell]
        : values.map((value) => ({
            swept: values.length > 1 ? { ...cell.swept, [name]: value } : cell.swept,
            parameters: apply(cell.parameters, value),
          })),
    );
    if (cells.length > MAX_CELLS) {
      throw new UsageError(
        `the sweep has more than ${MAX_CELLS} combinations of parameters; give fewer values`,
      );
    }
  }
  for (const { parameters } of cells) check(experiment, parameters);
  return cells;
}

/** Returns the table of all parameters except the membership options. */
export function ownTable({ defaults, choices, docs, options }: Parameterised): OptionTable {
  if (options !== undefined) return options;
  const own = Object.entries(defaults).filter(([name]) => name !== "membership");
  return tableOf(Object.fromEntries(own), docs, choices);
}

const PLACEHOLDERS = {
  whole: "<number>",
  number: "<number>",
  share: "<share>",
  span: "<least..most>",
  word: "<word>",
  flag: "",
} as const;

function optionOf(name: string, spec: OptionSpec): Option {
  const flag = `--${kebab(name)}`;
  const { kind, doc, choices, default: value } = spec;
  if (kind === "flag") return new Option(flag, doc);
  const choicesText = choices === undefined ? "" : `; ${choices.join(", ")}`;
  const shown = spec.sweep?.join(",") ?? (Array.isArray(value) ? value.join("..") : String(value));
  const text = `${doc}${choicesText}; by default ${shown}`;
  const parse = (given: string): unknown => valuesOf(spec, given, flag);
  return new Option(`${flag} ${PLACEHOLDERS[kind]}`, text).argParser(parse);
}

/** The flag that switches off an option which is on by default. */
function offSwitch(name: string): Option {
  return new Option(`--no-${kebab(name)}`, "switches this off; by default it is on");
}

/**
 * Parses an option's argument, which may contain lists and ranges, into all the values that it
 * denotes.
 */
function valuesOf(spec: OptionSpec, text: string, flag: string): unknown[] {
  return text.split(",").flatMap((part) => {
    const [, min, max, step] = /^(.+?)\.\.([^:]+)(?::(.+))?$/u.exec(part) ?? [];
    if (min === undefined || max === undefined || spec.kind === "span") {
      return [valueOfKind(spec, part, flag)];
    }
    if (spec.kind === "word") throw expected(flag, `one of ${spec.choices?.join(", ")}`, part);
    const from = valueOfKind(spec, min, flag) as number;
    const to = valueOfKind(spec, max, flag) as number;
    const by = step === undefined ? 1 : parseNumber(step, flag);
    if (from > to) throw expected(flag, "the smaller value first", text);
    if (by === 0 || (to - from) / by > MAX_CELLS) throw expected(flag, "fewer steps", text);
    // Multiply instead of adding repeatedly, because 0.1 + 0.1 + 0.1 is not 0.3 in floating point.
    const count = Math.floor((to - from) / by + 1e-9) + 1;
    return Array.from({ length: count }, (_, i) =>
      valueOfKind(spec, String(Number((from + i * by).toPrecision(12))), flag),
    );
  });
}

function valueOfKind(spec: OptionSpec, text: string, flag: string): unknown {
  switch (spec.kind) {
    case "word": {
      if (spec.choices?.includes(text) === false) {
        const hint = spec.hint === undefined ? "" : ` (${spec.hint})`;
        throw expected(flag, `one of ${spec.choices.join(", ")}${hint}`, text);
      }
      return text;
    }
    case "span": {
      const [min = "", max = min] = text.split("..");
      const range = [parseNumber(min, flag), parseNumber(max, flag)];
      if ((range[0] as number) > (range[1] as number)) {
        throw expected(flag, "the smaller value first", text);
      }
      return range;
    }
    case "share": {
      const value = parseNumber(text, flag);
      if (value > 1) throw expected(flag, "a fraction in 0..1", value);
      return value;
    }
    default: {
      const value = spec.kind === "whole" ? parseWhole(0)(text, flag) : parseNumber(text, flag);
      const { least = 0, most = Infinity } = spec;
      if (value < least) throw expected(flag, `${least} or more`, value);
      if (value > most) throw expected(flag, `${most} or less`, value);
      return value;
    }
  }
}

/** Checks rules that concern several options. */
function check(experiment: Parameterised, parameters: object): void {
  const { n, loss, troubled, crashes = 0 } = parameters as Record<string, unknown>;
  if (experiment.options === undefined) {
    if (typeof n === "number" && !(n >= 2 && n <= 65_536)) throw expected("--n", "2..65536", n);
    if (typeof loss === "number" && !(loss <= 1))
      throw expected("--loss", "a fraction in 0..1", loss);
  }
  // At least one node must stay healthy.
  if (typeof n === "number" && typeof troubled === "number" && troubled + Number(crashes) >= n) {
    throw expected("--troubled", `less than n (${n}), with --crashes`, troubled);
  }
  if ("membership" in parameters) {
    asUsage("--set: ", () => resolveMembershipConfig(parameters.membership as MembershipOptions));
  }
  asUsage("", () => experiment.check?.(parameters));
}

/** Reports the library's refusal of an option as a wrong command line. */
function asUsage(prefix: string, validate: () => unknown): void {
  try {
    validate();
  } catch (error) {
    if (error instanceof HearsayError) throw new UsageError(prefix + error.message);
    throw error;
  }
}

function membershipOptions(): Option[] {
  const several = (text: string, previous: string[] = []): string[] => [...previous, text];
  return [
    new Option(
      "--config <names>",
      `one or more of ${CONFIGURATION_NAMES.join(", ")}; by default what the experiment needs`,
    ),
    new Option(
      "--set <option=values>",
      "a membership option, such as suspicionMult=3..5 or suspicion=true,false; repeatable",
    ).argParser(several),
  ];
}

/** Returns the axes of `--config` and of each `--set`, which overrides the configuration. */
function membershipAxes(flags: Readonly<Record<string, unknown>>): Axis[] {
  const { config, set = [] } = flags as { config?: string; set?: readonly string[] };
  const axes = set.map((pair): Axis => {
    const [, name, list] = /^([^=]+)=([^=]*)$/u.exec(pair) ?? [];
    if (name === undefined || list === undefined) {
      throw expected("--set", "option=value or option=a,b, with one --set for each option", pair);
    }
    const values = list
      .split(",")
      .flatMap((part) =>
        part.includes("..") ? valuesOf(number(0, ""), part, "--set") : [valueOf(part)],
      );
    const apply: Axis["apply"] = (parameters, value) => {
      const { membership } = parameters as { membership: MembershipOptions };
      return { ...parameters, membership: { ...membership, [name]: value } };
    };
    return { name, values, apply };
  });
  // As with every other flag, the last of several values for one option applies.
  const latest = [...new Map(axes.map((axis) => [axis.name, axis])).values()];
  if (config === undefined) return latest;
  const apply: Axis["apply"] = (parameters, name) => ({
    ...parameters,
    membership: configurationOf(String(name)).membership,
  });
  return [{ name: "config", values: config.split(","), apply }, ...latest];
}

function configurationOf(name: string): (typeof CONFIGURATIONS)[ConfigurationName] {
  if (!Object.hasOwn(CONFIGURATIONS, name)) {
    throw expected("--config", `one of ${CONFIGURATION_NAMES.join(", ")}`, name);
  }
  return CONFIGURATIONS[name as ConfigurationName];
}

/** Parses a non-negative number. A trailing `%` divides it by 100. */
export function parseNumber(text: string, flag: string): number {
  const isPercent = text.endsWith("%");
  const digits = isPercent ? text.slice(0, -1) : text;
  const value = digits.trim() === "" ? NaN : Number(digits);
  if (!(value >= 0 && value < Infinity)) throw expected(flag, "a number of 0 or more", text);
  return isPercent ? value / 100 : value;
}

export function parseWhole(min: number): (text: string, flag: string) => number {
  return (text, flag) => {
    const value = parseNumber(text, flag);
    if (Number.isInteger(value) && value >= min) return value;
    throw expected(flag, `a whole number of ${min} or more`, text);
  };
}

function valueOf(text: string): unknown {
  if (text === "true" || text === "false") return text === "true";
  const value = Number(text);
  return text.trim() === "" || Number.isNaN(value) ? text : value;
}

function kebab(name: string): string {
  return name.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
}
