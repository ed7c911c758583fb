import { expect, test } from "vitest";
import { headline } from "./headline.ts";

const WELL = { tone: "well", main: "All 3 members are alive", detail: "" } as const;
const DEAD = { tone: "dead", main: "1 of 3 members is dead", detail: "c died 4 s ago." } as const;

test("a failing database is worse than a dead member, which is worse than a failing job", () => {
  expect(headline(DEAD, [{ code: "database-failing" }, { code: "ring-halted" }])).toEqual({
    tone: "dead",
    main: "The database is failing",
    detail: "1 of 3 members is dead. c died 4 s ago.",
  });
  expect(headline(DEAD, [{ code: "member-dead" }, { code: "job-failing" }])).toEqual({
    ...DEAD,
    detail: "c died 4 s ago. A job keeps failing.",
  });
  expect(headline(WELL, [{ code: "job-failing" }])).toEqual({
    tone: "suspect",
    main: "A job keeps failing",
    detail: "All 3 members are alive.",
  });
});

test("neither a note nor the death of a member that is back changes the headline", () => {
  expect(headline(WELL, [{ code: "member-dead" }, { code: "join-failed", isNote: true }])).toBe(
    WELL,
  );
});

test("a cause leads the headline, with the tone of the outage that it explains", () => {
  expect(headline(DEAD, [{ code: "key-differs" }, { code: "ring-halted" }])).toEqual({
    tone: "dead",
    main: "Encryption keys differ",
    detail: "A ring has halted. 1 of 3 members is dead. c died 4 s ago.",
  });
});
