/**
 * Types and checks that the option tables of many features share.
 * @module
 */
import { checkOptions, checkSignal, option, optionError } from "../../core/kernel/index.ts";
import type { AbortOptions, OptionRow } from "../../core/kernel/index.ts";

/**
 * The options after their option table has resolved them. An omitted option without a default is
 * `undefined`.
 */
export type Resolved<T, Defaulted extends keyof T = never> = {
  readonly [K in keyof Required<T>]: K extends Defaulted ? NonNullable<T[K]> : T[K] | undefined;
};

/** The option table row for `signal`. */
export const SIGNAL_OPTION: OptionRow<AbortOptions["signal"]> = option.rule(
  "an AbortSignal",
  (signal) => typeof (signal as AbortOptions["signal"])?.addEventListener === "function",
  undefined,
);

/**
 * Applies the buffer limits that a reader has passed over those of its node, and adds its signal.
 * @throws HearsayError `ERR_OPTION`
 */
export function bufferOf<T extends object>(
  defaults: T,
  given: Partial<T> & AbortOptions,
): T & AbortOptions {
  const options = checkOptions(given, { signal: true, ...defaults });
  checkSignal(options.signal);
  return { ...defaults, ...options, signal: options.signal };
}

/**
 * Validates the options argument of a call.
 * @throws HearsayError `ERR_OPTION` if it is not an object
 */
export function asObject<T>(options: T, expected = "an object"): T {
  if (typeof options === "object" && options !== null) return options;
  throw optionError("options", expected, options);
}
