/**
 * One change of a member's state as one line for people.
 * @module
 */
import { printable, printableValue } from "@hearsay/terminal/printable";
import { isStateChange } from "../answers/state.ts";
import { parsed } from "../answers/type-guards.ts";

const GONE = {
  deleted: "is deleted",
  expired: "has expired",
  restarted: "is gone: the member has started anew",
  memberGone: "is gone with the member",
};

export function stateChangeLine(data: string): { line: string; counts: boolean } | undefined {
  const change = parsed(data, isStateChange);
  if (change === undefined || change.type === "open") return undefined;
  if (change.type === "missed") {
    return { line: `${change.count} changes came too fast to be shown`, counts: true };
  }
  const what = change.type === "set" ? printableValue(change.value) : GONE[change.reason];
  return { line: `${printable(change.member)}  ${printable(change.key)}  ${what}`, counts: true };
}
