/**
 * Summarizes the latest events in a few lines. Events of one type that affect many members at about
 * the same time share a line, which names only members for which it was still true at its time.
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
  // Restarts are the only updates that the list shows.
  update: "restarted",
  leave: "left",
  fail: "died",
  udpBlocked: "answer over TCP, but not over UDP",
  udpRestored: "answer over UDP again",
};

interface Line {
  readonly newest: EventJson;
  /** The position of `newest` in the list of events. */
  readonly index: number;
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
  /** For each member, its events that are newer than the current one, the oldest last. */
  const newer = new Map<string, { readonly type: string; readonly index: number }[]>();
  for (const [index, event] of events.entries()) {
    const { type } = event;
    const at = Date.parse(event.at);
    const isOwn =
      "reason" in event && typeof event.reason === "object" && event.reason.type === "refuting";
    const name = "member" in event && type in OF_MANY && !isOwn ? event.member.name : undefined;
    const own = name === undefined ? [] : (newer.get(name) ?? []);
    const undoneAt = own.findLast((next) => undoes(next.type, type))?.index ?? -1;
    let line = name === undefined ? undefined : open.get(type);
    if (line === undefined || line.oldestAt - at > TOGETHER_MS || undoneAt > line.index) {
      line = { newest: event, index, names: new Set(), oldestAt: at };
      lines.push(line);
    }
    if (name === undefined) continue;
    own.push({ type, index });
    newer.set(name, own);
    line.names.add(name);
    line.oldestAt = at;
    open.set(type, line);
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

/** Whether an event makes an earlier event about the same member untrue. */
function undoes(later: string, earlier: string): boolean {
  // A death confirms a suspicion, and the state of UDP says nothing about the state of the member.
  if (earlier === "suspect" && later === "fail") return false;
  return earlier.startsWith("udp") || !later.startsWith("udp");
}
