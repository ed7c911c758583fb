import { expect, it } from "vitest";
import type { EventJson } from "../../../agent/src/answers/events.ts";
import { latestEntries } from "./latest-events.ts";

function event(type: "suspect" | "fail", name: string, second: number): EventJson {
  const at = new Date(1000 * second).toISOString();
  const reason = { type: "probeFailed", text: "no answer" };
  const state = type === "fail" ? "dead" : type;
  const member = { name, address: "", state, incarnation: 1, tags: {}, since: at, reason } as const;
  return { type, at, member, reason };
}

const zone = Array.from({ length: 20 }, (_, i) => [
  event("fail", `n${i}`, 1000 - i),
  event("suspect", `n${i}`, 999 - i),
]).flat();

it("gives twenty deaths one line, and an earlier one its own", () => {
  const entries = latestEntries([...zone, event("fail", "old", 100)], true);
  expect(entries.map(({ text }) => text)).toEqual([
    "20 members died",
    "20 members became suspect",
    "old is dead",
  ]);
  expect(entries[0]?.detail).toBe("n0, n1, n2, n3, n4 and 15 more");
});

it("claims no exact number if the beginning is forgotten", () => {
  expect(latestEntries(zone, false)[0]?.text).toBe("At least 20 members died");
});
