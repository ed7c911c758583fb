/**
 * Option tables that report unknown names. The code that uses a value checks it, because the same
 * values also arrive through methods and scenario files.
 * @module
 */
import { option, optionTable } from "../../hearsay/src/core/kernel/index.ts";
import type { OptionRows, OptionTable } from "../../hearsay/src/core/kernel/index.ts";

export type OptionNames<T> = OptionTable<Record<keyof T, unknown>>;

/**
 * @param expected the values that each option accepts, for the reference
 * @param group the option that contains these options
 * @__NO_SIDE_EFFECTS__
 */
export function optionNames<T>(expected: Record<keyof T, string>, group?: string): OptionNames<T> {
  const rows = Object.entries<string>(expected).map(([name, values]) => {
    return [name, option.unchecked(values, undefined)];
  });
  const table = Object.fromEntries(rows) as OptionRows<Record<keyof T, unknown>>;
  return optionTable(table, group === undefined ? {} : { group });
}

/** The options of a table, out of an object that has more. */
export function pickOptions<T>({ rows }: OptionNames<T>, options: NoInfer<T> & object): T {
  return Object.fromEntries(Object.entries(options).filter(([name]) => name in rows)) as T;
}

/** Checks an object literal. An instance of a class that implements the interface has fields of its own. */
export function checkLiteral<T>(table: OptionNames<T>, given: NoInfer<T> & object): void {
  const prototype: unknown = Object.getPrototypeOf(given);
  if (prototype === null || Object.getPrototypeOf(prototype) === null) table.resolve(given);
}
