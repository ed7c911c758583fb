/**
 * The check of a method's options argument. `map.set(key, value, 5000)` and `node.ready(signal)` must fail, because the method
 * would otherwise ignore what the caller asked for.
 * @module
 */
import { optionError } from "./errors.ts";
import { optionTable } from "./options.ts";
import type { OptionRows, OptionTable, OptionTableSettings } from "./options.ts";

/**
 * Returns its argument. `false` stands for no options, as in `isTemporary && { ttlMs }`.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkOptions<T>(options: T): T {
  if (options === undefined || options === false) return options;
  if (typeof options !== "object" || options === null) {
    throw optionError("options", "an object", options);
  }
  if (Array.isArray(options) || "getTime" in options) {
    throw optionError("options", "an object with named options", options);
  }
  if ("aborted" in options) throw optionError("options", "an object such as { signal }", options);
  return options;
}

/**
 * Creates the option table of a method.
 * @__NO_SIDE_EFFECTS__
 */
export function callOptionTable<T extends object>(
  rows: OptionRows<T>,
  settings?: OptionTableSettings<T>,
): OptionTable<T> {
  const table = optionTable(rows, settings);
  return { ...table, resolve: (given) => table.resolve(checkOptions(given)) };
}
