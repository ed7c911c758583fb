/**
 * Option tables that warn of unknown names. They do not throw, because version 0.3 ignored such
 * names and programs written for it must keep working. Values are validated by the code that uses
 * them, because the same values also arrive through methods and scenario files.
 * @module
 */
import { checkNames, option, optionTable } from "../../hearsay/src/core/kernel/index.ts";
import type { HearsayError, OptionRows, OptionTable } from "../../hearsay/src/core/kernel/index.ts";

export type OptionNames<T> = OptionTable<Record<keyof T, unknown>>;

/**
 * @param expected the values that each option accepts, as shown in the reference manual
 * @param group the option that contains these options
 * @__NO_SIDE_EFFECTS__
 */
export function optionNames<T>(expected: Record<keyof T, string>, group?: string): OptionNames<T> {
  const rows = Object.entries<string>(expected).map(([name, values]) => {
    return [name, option.unchecked(values, undefined)];
  });
  return warningTable(Object.fromEntries(rows) as OptionRows<Record<keyof T, unknown>>, group);
}

/** Creates an option table from these rows that warns of unknown names. */
export function warningTable<T extends object>(
  rows: OptionRows<T>,
  group?: string,
): OptionTable<T> {
  const table = optionTable(rows, { ignoresUnknown: true });
  const resolve: typeof table.resolve = (given) => {
    for (const name of typeof given === "object" ? Object.keys(given ?? {}) : []) {
      try {
        checkNames({ [name]: true }, rows, group);
      } catch (error) {
        warnOnce(error as HearsayError, "the simulator ignores ");
      }
    }
    return table.resolve(given ?? undefined);
  };
  return { ...table, resolve };
}

interface Warnings {
  readonly process?: { emitWarning?(message: string, options: object): void };
  readonly console: { warn(message: string): void };
}

/**
 * The options that have already caused a warning. Without this set, warnings would repeat, because
 * options pass through several layers and a campaign passes the same options for every seed.
 */
const warned = new Set<unknown>();

/** Emits a process warning, once for each option. */
export function warnOnce({ code, message, option: name }: HearsayError, prefix = ""): void {
  if (warned.has(name)) return;
  warned.add(name);
  // oxlint-disable-next-line no-restricted-globals -- a warning does not affect the simulation
  const host = globalThis as unknown as Warnings;
  const warning = prefix + message;
  if (host.process?.emitWarning === undefined) host.console.warn(warning);
  else host.process.emitWarning(warning, { type: "HearsayWarning", code });
}

/** Returns only those properties of `options` that the table defines. */
export function pickOptions<T>({ rows }: OptionNames<T>, options: NoInfer<T> & object): T {
  return Object.fromEntries(Object.entries(options).filter(([name]) => name in rows)) as T;
}

/**
 * Checks the option names of an object literal. Class instances are not checked, because a class
 * that implements the interface can have additional fields.
 */
export function checkLiteral<T>(table: OptionNames<T>, given: NoInfer<T> & object): void {
  const prototype: unknown = Object.getPrototypeOf(given);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) table.resolve(given);
}
