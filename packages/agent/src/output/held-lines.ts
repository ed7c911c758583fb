/**
 * Formats Serf's events and queries, and presence entries, as human-readable lines.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import { roomChangeSchema } from "../answers/presence.ts";
import type { RoomJson } from "../answers/presence.ts";
import { serfNoticeSchema } from "../answers/serf.ts";
import { parsed } from "../answers/validation.ts";

/**
 * Formats a Serf event or query in the same columns as other events. Returns `undefined` for a
 * stream's opening event and for unknown events.
 */
export function serfNoticeLine(data: string): string | undefined {
  const notice = parsed(data, serfNoticeSchema);
  if (notice === undefined || notice.type === "open") return undefined;
  if (notice.type === "missed") {
    const message = `${notice.count} Serf events and queries were skipped because they arrived too fast`;
    return [new Date().toISOString(), "missed".padEnd(10), message].join("  ");
  }
  const payload = Buffer.from(notice.payload, "base64").toString("utf8");
  const asked = notice.type === "query" ? `(from ${notice.from}, id ${notice.id})` : "";
  const facts = [notice.name, payload, asked].filter((fact) => fact !== "").map(printable);
  return [notice.at, notice.type.padEnd(10), ...facts].join("  ");
}

export function presentLine({ key, metas }: RoomJson["present"][number]): string {
  const shown = metas.filter((meta) => meta !== null).map((meta) => JSON.stringify(meta));
  return [key, ...shown].map(printable).join("  ");
}

export function roomChangeLines(data: string): { line: string; counts: boolean } | undefined {
  const change = parsed(data, roomChangeSchema);
  if (change === undefined) return undefined;
  if (change.type === "error") return { line: printable(change.message), counts: false };
  const lists =
    change.type === "present"
      ? { present: change.present }
      : { join: change.joins, leave: change.leaves, update: change.updates };
  const lines = Object.entries(lists).flatMap(([word, list]: [string, RoomJson["present"]]) =>
    list.map((present) => `${word.padEnd(7)}  ${presentLine(present)}`),
  );
  return { line: lines.join("\n") || "the room is empty", counts: change.type === "diff" };
}
