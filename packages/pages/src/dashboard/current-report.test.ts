import { diagnose } from "hearsay";
import type { NodeReport } from "hearsay";
import { expect, it } from "vitest";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import { currentReport } from "./current-report.ts";
import type { Current, Examined } from "./current-report.ts";
import { member } from "./test/samples.ts";

const [A, B, C] = [member("a", "alive", 0), member("b", "alive", 0), member("c", "alive", 0)];
const D = member("d", "alive", 0);

function current(members: MemberJson[], halts?: NodeReport["halts"]): Current {
  const byName = new Map(members.map((one) => [one.name, one]));
  return { observer: "a", members: byName, halts, now: 30_000 };
}

/** An examination at 20 s, in which only the alive members answered. */
function examination(members: MemberJson[], more: Partial<NodeReport> = {}): Examined {
  const report = currentReport(undefined, current(members));
  const paths = report.members
    .slice(1)
    .map(({ name, address, state }): NodeReport["paths"][number] => {
      const isUp = state === "alive";
      const packets = { sent: 4, answered: isUp ? 4 : 0 };
      const stream = isUp ? "answered" : "refused";
      return { name, address, packets, largePackets: packets, rttMs: 1, stream, heard: isUp };
    });
  return { at: 20_000, report: { ...report, paths, ...more } };
}

function findings(examined: Examined | undefined, ...now: Parameters<typeof current>): string[] {
  const reports = [currentReport(examined, current(...now))];
  return diagnose({ reports, silent: [] }).map(({ code, about }) => `${code} ${about.join(" ")}`);
}

it("drops the advice about a member as soon as it returns or is removed", () => {
  const [b, c] = [member("b", "dead", 10), member("c", "dead", 10)];
  const examined = examination([A, b, c, D]);
  expect(findings(examined, [A, b, c, D])).toEqual(["unreachable b c"]);
  expect(findings(examined, [A, member("b", "alive", 25), c, D])).toEqual(["unreachable c"]);
  expect(findings(examined, [A, member("b", "left", 25), D])).toEqual([]);
});

it("advises on a death that no examination has seen yet", () => {
  const members = [A, member("b", "dead", 25), C];
  expect(findings(undefined, members)).toEqual(["member-dead b"]);
  expect(findings(examination([A, B, C]), members)).toEqual(["member-dead b"]);
});

it("keeps a failed test of a suspect member that has died since", () => {
  const examined = examination([A, member("b", "suspect", 19), C]);
  expect(findings(examined, [A, member("b", "dead", 25), C])).toEqual(["unreachable b"]);
});

it("forgets the failing job of a member that has left, and prefers the latest halts", () => {
  const failingJobs = [{ member: "b", name: "mail", count: 3, message: "no" }];
  const halt = { kind: "job", name: "bills", why: "", words: "", cure: "", forMs: 1 } as const;
  const halts = [{ ...halt, member: "c", missing: [] }];
  const examined = examination([A, B, C], { failingJobs, halts });
  expect(findings(examined, [A, B, C])).toEqual(["job-halted c", "job-failing b"]);
  expect(findings(examined, [A, member("b", "left", 25), C], [])).toEqual([]);
});
