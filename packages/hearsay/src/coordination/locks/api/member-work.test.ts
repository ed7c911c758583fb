import { expect, test } from "vitest";
import { boundedWork } from "./member-work.ts";
import type { MemberJob } from "./member-work.ts";

function job(name: string, state: Partial<MemberJob> = {}): MemberJob {
  return { name, ring: name, runner: "a", halt: undefined, heldMs: undefined, ...state };
}

test("a truncated list of jobs keeps the failing, the halted and the running jobs, in this order", () => {
  const failure = { isFailing: true, count: 3, message: "no route", agoMs: 0 };
  const jobs = [
    ...Array.from({ length: 2000 }, (_, i) => job(`idle ${i}`)),
    job("recovered", { failure: { ...failure, isFailing: false } }),
    job("running", { heldMs: 0 }),
    job("halted", { halt: { why: "minority", words: "", cure: "", missing: [], forMs: 0 } }),
    job("failing", { failure }),
  ];
  const work = boundedWork({ jobs, locks: [], rings: [], isTruncated: false });
  const names = work.jobs.map(({ name }) => name);
  expect(names.slice(0, 4)).toEqual(["failing", "halted", "running", "idle 0"]);
  expect(names).not.toContain("recovered");
  expect(work.isTruncated).toBe(true);
});
