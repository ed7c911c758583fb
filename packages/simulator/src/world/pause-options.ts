/**
 * The options of a paused process.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";

/** Options of `pause`. */
export interface PauseOptions {
  /**
   * Whether the accept queue is full from the start, so that all dials hang. Otherwise the first
   * 512 dials connect.
   * @default false
   */
  readonly fullAcceptQueue?: boolean;
}

const PAUSE_OPTIONS: OptionNames<PauseOptions> = optionNames<PauseOptions>({
  fullAcceptQueue: "true or false",
});

/** @throws HearsayError `ERR_OPTION` */
export function fillsAcceptQueue(options: PauseOptions): boolean {
  PAUSE_OPTIONS.resolve(options);
  const { fullAcceptQueue = false } = options;
  if (typeof fullAcceptQueue === "boolean") return fullAcceptQueue;
  throw optionError("fullAcceptQueue", "true or false", fullAcceptQueue);
}
