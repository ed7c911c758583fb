/**
 * Formats a change of a member's state as one human-readable line.
 * @module
 */
import { printable, printableValue } from "@hearsay/terminal/printable";
import { stateChangeSchema } from "../answers/state.ts";
import { parsed } from "../answers/validation.ts";

const GONE = {
  deleted: "is deleted",
  expired: "has expired",
  restarted: "is removed: the member has restarted",
  memberGone: "is removed with its member",
};

export function stateChangeLine(data: string): { line: string; counts: boolean } | undefined {
  const change = parsed(data, stateChangeSchema);
  if (change === undefined || change.type === "open") return undefined;
  if (change.type === "missed") {
    return {
      line: `${change.count} changes were skipped because they arrived too fast`,
      counts: true,
    };
  }
  const what = change.type === "set" ? printableValue(change.value) : GONE[change.reason];
  return { line: `${printable(change.member)}  ${printable(change.key)}  ${what}`, counts: true };
}
