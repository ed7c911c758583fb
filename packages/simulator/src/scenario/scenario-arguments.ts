/**
 * The arguments of a scenario in code, and their text in a scenario file.
 * @module
 */
import { durationText, shareText } from "./scenario-print.ts";

/** `"a b"`, `"n1..n8"`, or a list. */
export type Names = string | readonly string[];
/** Ms, or `"2s"`. */
export type Time = number | string;
/** In `0..1`, or `"5%"`. */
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

/** With its sign. */
export function jumpText(jump: Time): string {
  if (typeof jump === "string") return jump;
  return `${jump < 0 ? "-" : "+"}${durationText(Math.abs(jump))}`;
}
