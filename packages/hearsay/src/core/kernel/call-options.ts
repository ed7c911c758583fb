/**
 * Validates the options argument of a method. Calls such as `map.set(key, value, 5000)` and
 * `node.ready(signal)` must fail, because the method would otherwise ignore what the caller asked
 * for.
 * @module
 */
import { optionError } from "./errors.ts";
import { checkNames, optionTable } from "./options.ts";
import type { OptionRows, OptionTable, OptionTableSettings } from "./options.ts";

/**
 * Validates and returns the options. `false` and `null` are treated as no options, to allow
 * `isTemporary && { ttlMs }`. The name of a signal is also treated as no options, to allow
 * `process.on("SIGTERM", node.close.bind(node))`.
 * @param known has a property for each option of the call. Omit it only if an option table checks
 *   the names afterwards.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkOptions<T>(options: T, known?: object): T {
  if (options === undefined) return options;
  if (options === false || options === null || isSignalName(options)) return {} as T;
  if (typeof options !== "object") throw optionError("options", "an object", options);
  if (Array.isArray(options) || "getTime" in options) {
    throw optionError("options", "an object with named options", options);
  }
  if ("aborted" in options) throw optionError("options", "an object such as { signal }", options);
  if (known !== undefined && !isContext(options)) checkNames(options, known, "options");
  return options;
}

/**
 * Refuses an options object or a signal after the last parameter of a call that takes no options.
 * Other values pass, such as a string, an error or an event, because the call may be a listener.
 * @throws HearsayError `ERR_OPTION`
 */
export function refuseOptions(extra: unknown): void {
  if (typeof extra !== "object" || extra === null || "type" in extra) return;
  if ("aborted" in extra) throw optionError("options", "none for this call", extra);
  if (!isContext(extra)) checkNames(extra, {}, "options");
}

/** The options of a call that takes only `AbortOptions`. */
export const ONLY_SIGNAL: object = { signal: true };

/**
 * Whether an object was made for another purpose, and is passed on for its `signal`: an instance of
 * a class, such as a request or an event, or the argument of a job or a lock.
 */
function isContext(options: object): boolean {
  // Do not compare with `Object.prototype`, because a test runner can have several realms.
  const prototype: unknown = Object.getPrototypeOf(options);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return true;
  return "token" in options && "signal" in options;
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

/** The fields of the contexts in which nodes and simulators create protocols. */
// prettier-ignore
const CONTEXT_NAMES = [
  "name", "address", "peers", "sampler", "epoch", "now", "datagramBytes", "tagsOf", "metadataOf",
  "self", "oracle", "rng", "memory", "index", "neighbours", "peerOf",
] as const;

/**
 * Checks the names in the argument of a toolkit class. The fields of a context are always allowed,
 * for `new Plumtree({ ...context, config })`.
 * @param own has a property for each other name
 * @throws HearsayError `ERR_OPTION`
 */
export function checkParts<T extends object>(
  parts: T,
  own: NoInfer<Record<Exclude<keyof T, (typeof CONTEXT_NAMES)[number]>, true>>,
): T {
  const known: Record<string, true> = { ...own };
  for (const name of CONTEXT_NAMES) if (name in parts) known[name] = true;
  return checkOptions(parts, known);
}
