import { expect, it } from "vitest";
import { latestEntries } from "./latest-events.ts";
import { event } from "./test/samples.ts";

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

it("does not count a member that has returned or was removed among later deaths", () => {
  for (const type of ["join", "leave"] as const) {
    const deaths = [event("fail", "n3", 20), event("fail", "n4", 19)];
    const entries = latestEntries([...deaths, event(type, "n1", 10), event("fail", "n1", 5)], true);
    expect(entries.map(({ text }) => text)).toEqual([
      "2 members died",
      type === "join" ? "n1 joined" : "n1 left",
      "n1 is dead",
    ]);
  }
});

it("keeps deaths in one line if their members return only after the last death", () => {
  const joins = [event("join", "a", 9), event("join", "b", 8)];
  const entries = latestEntries([...joins, event("fail", "a", 2), event("fail", "b", 1)], true);
  expect(entries.map(({ text }) => text)).toEqual(["2 members joined", "2 members died"]);
});
