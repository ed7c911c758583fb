/**
 * Option tables that check only the names of options. Values are validated by the code that uses
 * them, because the same values also arrive through methods and scenario files.
 * @module
 */
import { option, optionTable } from "../../hearsay/src/core/kernel/index.ts";
import type { OptionRows, OptionTable } from "../../hearsay/src/core/kernel/index.ts";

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
  return optionTable(
    Object.fromEntries(rows) as OptionRows<Record<keyof T, unknown>>,
    group === undefined ? {} : { group },
  );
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
