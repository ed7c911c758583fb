import { describe, expect, it } from "vitest";
import type { HearsayEvent } from "hearsay";
import type { Instant } from "hearsay/kernel";
import { memberView, STARTED } from "../../test/fake-node.ts";
import { DAY_MS, DayHistory, LATEST_EVENTS } from "./day-history.ts";

const MINUTE = 60_000;

function event(type: "join" | "fail" | "leave" | "suspect", name: string): HearsayEvent {
  return { type, at: 0 as Instant, member: memberView(name), reason: STARTED };
}

describe("the history of a day", () => {
  it("counts who came and went, some seconds at a time", () => {
    const t = 1000;
    const history = new DayHistory("a", t);
    for (const name of ["a", "b", "c"]) history.note(event("join", name), t);
    history.note(event("suspect", "b"), t + 1);
    history.note(event("fail", "b"), t + 5 * MINUTE);
    // An operator declares it gone after its death: it goes once.
    history.note(event("leave", "b"), t + 5 * MINUTE + 1);
    history.note(event("leave", "c"), t + 7 * MINUTE);
    expect(history.changes(t + 8 * MINUTE)).toEqual([
      { at: t, members: 3, joined: 2, died: 0, left: 0 },
      { at: t + 5 * MINUTE, members: 2, joined: 0, died: 1, left: 0 },
      { at: t + 7 * MINUTE, members: 1, joined: 0, died: 0, left: 1 },
    ]);
  });

  it("keeps a day, and the state at its beginning", () => {
    const t = 1000;
    const history = new DayHistory("a", t);
    for (let i = 0; i < 3 * 1440; i++) {
      history.note(event(i % 2 === 0 ? "join" : "fail", "b"), t + i * MINUTE);
    }
    const now = t + 3 * DAY_MS;
    expect(history.changes(now).length).toBeLessThanOrEqual(1441 + 500);
    expect(history.changes(now)[0]?.at).toBeLessThanOrEqual(now - DAY_MS);
    expect(history.changes(now + 10 * DAY_MS)).toHaveLength(1);
    expect(history.since(now)).toBe(now - DAY_MS);
    expect(history.latest).toHaveLength(LATEST_EVENTS);
  });
});
