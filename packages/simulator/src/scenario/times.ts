/**
 * Parses the durations that tests specify, either as milliseconds or as a string such as `"30s"`.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import { durationOf } from "./scenario-tokens.ts";

/** @throws HearsayError `ERR_OPTION` */
export function msOf(time: number | string, option = "time"): number {
  const ms = typeof time === "string" ? durationOf(time) : time;
  if (ms !== undefined && ms >= 0 && ms < Infinity) return ms;
  throw optionError(option, 'milliseconds, or a string such as "500ms", "30s", "5m" or "1h"', time);
}

/** Like `msOf`, but accepts a sign, as in `"-1h"`. @throws HearsayError `ERR_OPTION` */
export function signedMsOf(time: number | string, option = "time"): number {
  if (typeof time === "number") return time < 0 ? -msOf(-time, option) : msOf(time, option);
  return time.startsWith("-")
    ? -msOf(time.slice(1), option)
    : msOf(time.replace(/^\+/, ""), option);
}
