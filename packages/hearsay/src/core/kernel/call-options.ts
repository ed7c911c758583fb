/**
 * Validates the options argument of a method. Calls such as `map.set(key, value, 5000)` and
 * `node.ready(signal)` must fail, because the method would otherwise ignore what the caller asked
 * for.
 * @module
 */
import { optionError } from "./errors.ts";
import { optionTable } from "./options.ts";
import type { OptionRows, OptionTable, OptionTableSettings } from "./options.ts";

/**
 * Validates and returns the options. `false` and `null` are treated as no options, to allow
 * `isTemporary && { ttlMs }`. The name of a signal is also treated as no options, to allow
 * `process.on("SIGTERM", node.close.bind(node))`.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkOptions<T>(options: T): T {
  if (options === undefined) return options;
  if (options === false || options === null || isSignalName(options)) return {} as T;
  if (typeof options !== "object") throw optionError("options", "an object", options);
  if (Array.isArray(options) || "getTime" in options) {
    throw optionError("options", "an object with named options", options);
  }
  if ("aborted" in options) throw optionError("options", "an object such as { signal }", options);
  return options;
}

function isSignalName(value: unknown): boolean {
  return typeof value === "string" && /^SIG[A-Z\d]+$/.test(value);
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
