/**
 * Formats members as a human-readable table.
 * @module
 */
import picocolors from "picocolors";
import type { MemberJson } from "../answers/members.ts";
import { printable } from "@hearsay/terminal/printable";
import { columns } from "@hearsay/terminal/tables";

type Colours = ReturnType<typeof picocolors.createColors>;

export function membersTable(members: readonly MemberJson[], paint: boolean, now: number): string {
  const colour = picocolors.createColors(paint);
  const rows = members.map((member) => [
    printable(member.name),
    member.address,
    stateText(member.state, colour),
    age(now - Date.parse(member.since)),
    Object.entries(member.tags)
      .map(([key, value]) => printable(`${key}=${value}`))
      .join(","),
    colour.dim(printable(member.reason.text)),
  ]);
  return columns(["NAME", "ADDRESS", "STATE", "FOR", "TAGS", "REASON"], rows);
}

/** Formats an age in the largest unit that fits. */
export function age(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 120) return `${seconds}s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

function stateText(state: MemberJson["state"], colour: Colours): string {
  const tint = { alive: colour.green, suspect: colour.yellow, dead: colour.red, left: colour.dim };
  return tint[state](state);
}
