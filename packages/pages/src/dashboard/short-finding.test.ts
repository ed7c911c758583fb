import { diagnose } from "hearsay";
import type { Address } from "hearsay/kernel";
import { expect, it } from "vitest";
import { shortSentence } from "./short-finding.ts";

it("keeps one long name of those that the doctor lists for a zone", () => {
  const members = Array.from({ length: 60 }, (_, i) => {
    const [state, az] = i < 40 ? (["alive", "1a"] as const) : (["dead", "1b"] as const);
    const address = `10.0.0.${i + 1}:7946` as Address;
    return { name: `${"long-".repeat(10)}${i}`, address, state, agoMs: 1000, tags: { az } };
  });
  const own = { name: members[0]!.name, address: members[0]!.address, tcpOnly: false };
  const report = {
    ...own,
    members,
    paths: [],
    conflicts: [],
    refusals: [],
    pauses: [],
    snapshots: [],
    brokenLinks: [],
    halts: [],
    seeds: [],
    clockOffMs: 0,
    examinedMs: 10_000,
  };
  const [finding] = diagnose({ reports: [report], silent: [] });
  expect(shortSentence(finding!)).toContain(`${members[40]?.name} and 19 more`);
});
