/**
 * Summarizes the latest events in a few lines. Events of one type that affect many members at about
 * the same time share a line.
 * @module
 */
import type { EventJson } from "../../../agent/src/answers/events.ts";
import { figure, nameList } from "../parts/amounts.ts";
import type { TimeLineEntry } from "../parts/time-line.tsx";
import { eventEntry } from "./event-entry.ts";

/** The number of lines in the list. This constant and the next were chosen by eye. */
const MAX_LINES = 5;
/** A longer pause between two events of the same type starts a new line. */
const TOGETHER_MS = 30_000;

const OF_MANY: Readonly<Partial<Record<EventJson["type"], string>>> = {
  join: "joined",
  suspect: "became suspect",
  alive: "are alive again",
  leave: "left",
  fail: "died",
  udpBlocked: "answer over TCP, but not over UDP",
  udpRestored: "answer over UDP again",
};

interface Line {
  readonly newest: EventJson;
  readonly names: Set<string>;
  oldestAt: number;
}

/**
 * @param events the events, newest first
 * @param isWhole whether the list is complete, that is, no older events were dropped
 */
export function latestEntries(events: readonly EventJson[], isWhole: boolean): TimeLineEntry[] {
  const lines: Line[] = [];
  const open = new Map<string, Line>();
  for (const event of events) {
    const at = Date.parse(event.at);
    const isOwn =
      "reason" in event && typeof event.reason === "object" && event.reason.type === "refuting";
    const name =
      "member" in event && event.type in OF_MANY && !isOwn ? event.member.name : undefined;
    let line = name === undefined ? undefined : open.get(event.type);
    if (line === undefined || line.oldestAt - at > TOGETHER_MS) {
      line = { newest: event, names: new Set(), oldestAt: at };
      lines.push(line);
    }
    if (name === undefined) continue;
    line.names.add(name);
    line.oldestAt = at;
    open.set(event.type, line);
  }
  const knownFrom = isWhole ? -Infinity : Date.parse(events.at(-1)?.at ?? "");
  return lines.slice(0, MAX_LINES).map(({ newest, names, oldestAt }) => {
    const entry = eventEntry(newest);
    if (names.size < 2) return entry;
    const min = oldestAt - knownFrom <= TOGETHER_MS ? "At least " : "";
    const text = `${min}${figure(names.size)} members ${OF_MANY[newest.type]}`;
    return { at: entry.at, tone: entry.tone, text, detail: nameList([...names]) };
  });
}
