import type { SerfNotice } from "hearsay";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { EventLog } from "./event-log.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it("has a line for each event, and one for what is too much", () => {
  const listeners = new Map<string, (notice: SerfNotice) => void>();
  const on = (type: string, listener: (notice: SerfNotice) => void) =>
    listeners.set(type, listener);
  const lines: unknown[][] = [];
  const log = new EventLog({ info: (...line: unknown[]) => void lines.push(line) });
  log.follow({ serf: { on } } as unknown as Parameters<EventLog["follow"]>[0]);
  const payload = new Uint8Array(2);
  listeners.get("event")?.({ name: "deploy", payload } as SerfNotice);
  listeners.get("query")?.({ name: "load", from: "b", payload } as SerfNotice);
  expect(lines).toEqual([
    [{ event: "deploy", bytes: 2 }, "received an event"],
    [{ query: "load", from: "b", bytes: 2 }, "received a query"],
  ]);
  for (let i = 0; i < 100; i++) listeners.get("event")?.({ name: "many", payload } as SerfNotice);
  expect(lines).toHaveLength(60);
  vi.advanceTimersByTime(60_000);
  expect(lines.at(-1)).toEqual([
    { further: 42 },
    "received more events and queries in the last minute",
  ]);
  listeners.get("event")?.({ name: "deploy", payload } as SerfNotice);
  expect(lines).toHaveLength(62);
  log.close();
});
