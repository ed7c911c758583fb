/** Many deaths are few findings: by tag, subnet and time. */
import { expect, test } from "vitest";
import type { Address } from "../../../core/kernel/index.ts";
import { diagnose } from "./diagnose.ts";
import type { NodeReport, ReportedMember } from "./report.ts";
import { QUIET } from "./test/quiet-report.ts";

const MINUTE = 60_000;

/** Members in three zones, as `n0` sees them. */
function report(
  count: number,
  change: (at: number) => Partial<ReportedMember> | false,
): NodeReport {
  const members = Array.from({ length: count }, (_, at): ReportedMember => {
    const address = `10.0.${at >> 8}.${at & 255}:7946` as Address;
    const tags = { az: `1${"abc"[at % 3]}`, role: "web", id: `${at}` };
    return { name: `n${at}`, address, state: "alive", agoMs: 0, tags, ...change(at) };
  });
  return { name: "n0", address: members[0]!.address, members, ...QUIET };
}

const dead = (agoMs: number, more: Partial<ReportedMember> = {}): Partial<ReportedMember> => {
  return { state: "dead", agoMs, ...more };
};
const found = (one: NodeReport) => diagnose({ reports: [one], silent: [] });

test("a zone is one finding, also if its members died slowly", () => {
  const [only, ...more] = found(report(60, (at) => at % 3 === 1 && dead(at * MINUTE)));
  expect(more).toEqual([]);
  expect(only?.about).toHaveLength(20);
  expect(only?.sentence).toBe(
    "The 20 dead members all have az=1b: n1, n10, n13, n16, n19 and 15 more. The first died 58 minutes ago and the last 1 minute ago, as n0 sees it.",
  );
});

test("one more death does not hide the zone, and is not said to be in it", () => {
  const [only] = found(report(60, (at) => (at % 3 === 1 || at === 2) && dead(MINUTE)));
  expect(only?.sentence).toMatch(/^The 21 dead members \(20 of them have az=1b\) are /u);
});

test("a killed process beside a zone that is cut off is a finding of its own", () => {
  const lost = (at: number) => dead(MINUTE, { port: at === 2 ? "refused" : "silent" });
  const findings = found(report(60, (at) => (at % 3 === 1 || at === 2) && lost(at)));
  expect(findings.map(({ about }) => about.length)).toEqual([20, 1]);
});

test("deaths at different times are different findings, and all old ones one note", () => {
  const minutes = [0, 1, 1, 30, 31, 100, 200, 300];
  const findings = found(report(60, (at) => at > 0 && at < 8 && dead(minutes[at]! * MINUTE)));
  expect(findings.map(({ about, isNote }) => [about.join(), isNote])).toEqual([
    ["n1,n2", undefined],
    ["n3,n4", undefined],
    ["n5,n6,n7", true],
  ]);
  expect(findings.map(({ sentence }) => sentence).join()).not.toMatch(/have/u);
});

test("members without tags are grouped by machine and subnet", () => {
  const at = (address: (i: number) => string): string | undefined => {
    const change = (i: number) => i > 6 && dead(1, { address: address(i) as Address });
    return found(report(10, (i) => ({ tags: {}, ...change(i) })))[0]?.sentence;
  };
  expect(at((i) => `10.0.7.1:${i}`)).toContain("all have the host 10.0.7.1:");
  expect(at((i) => `10.0.7.${i}:1`)).toContain("all have an address in 10.0.7.0/24:");
  expect(at((i) => `[fd00:0:0:7::${i}]:1`)).toContain("all have an address in fd00:0:0:7::/64:");
});

test("a third of 1,000 members is one short finding", () => {
  const large = report(1000, (at) => at % 3 === 1 && dead(MINUTE + at));
  const findings = found(large);
  expect(findings).toHaveLength(1);
  expect(JSON.stringify(findings.map(({ sentence, cure }) => sentence + cure)).length).toBeLessThan(
    500,
  );
});
