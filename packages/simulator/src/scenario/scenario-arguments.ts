/**
 * The argument types of the scenario builder, and their conversion to the text of a scenario file.
 * @module
 */
import { durationText, shareText } from "./scenario-print.ts";

/** Names of nodes: `"a b"`, `"n1..n8"`, or an array. */
export type Names = string | readonly string[];
/** A duration: a number of milliseconds, or a string such as `"2s"`. */
export type Time = number | string;
/** A fraction: a number in `0..1`, or a string such as `"5%"`. */
export type Share = number | string;

export function namesText(names: Names): string {
  return typeof names === "string" ? names : names.join(" ");
}

export function timeText(time: Time): string {
  return typeof time === "string" ? time : durationText(time);
}

export function forTime(time: Time | undefined): string | undefined {
  return time === undefined ? undefined : `for ${timeText(time)}`;
}

export function shareWord(value: Share): string {
  return typeof value === "string" ? value : shareText(value);
}

/** Formats a clock jump, including its sign. */
export function jumpText(jump: Time): string {
  if (typeof jump === "string") return jump;
  return `${jump < 0 ? "-" : "+"}${durationText(Math.abs(jump))}`;
}
