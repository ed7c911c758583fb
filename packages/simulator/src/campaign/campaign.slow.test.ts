import { beforeAll, describe, expect, test } from "vitest";
import { isNightly, seeds } from "../../../../scripts/gate.mjs";
import { allCheckers } from "../checkers/watch.ts";
import { runCampaignSeed } from "./campaign.ts";
import type { SeedReport } from "./campaign.ts";
import { FAULTS } from "./faults.ts";
import { PARTIAL_FAULTS } from "./partial-faults.ts";
import { RARE_FAULTS } from "./rare-faults.ts";

/** Enough seeds for every class of faults. The nightly run adds fresh ones. */
const SEEDS = 64;

test.runIf(isNightly).each(seeds(1, 64))("fresh seed %i finds nothing that must not be", (seed) => {
  const { violation, scenario } = runCampaignSeed(seed, { nodes: [2, 24] });
  expect(violation, scenario).toBeUndefined();
});

describe("a campaign of 64 seeds", () => {
  const reports: SeedReport[] = [];

  beforeAll(() => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      reports.push(runCampaignSeed(seed, { nodes: [2, 24] }));
    }
  });

  test("finds nothing that must not be", () => {
    for (const { violation, seed, scenario } of reports) {
      expect(violation, `seed ${seed}\n${scenario}`).toBeUndefined();
    }
  });

  test("plays every class of faults, and they fire", () => {
    const played = new Set(reports.flatMap(({ faults }) => faults));
    const all = [...FAULTS, ...RARE_FAULTS, ...PARTIAL_FAULTS].map(({ name }) => name);
    expect([...played].toSorted()).toEqual(all.toSorted());
    const fired = new Map<string, number>();
    for (const report of reports) {
      for (const [name, count] of Object.entries(report.fired)) {
        fired.set(name, (fired.get(name) ?? 0) + count);
      }
    }
    // Membership alone sends too little to fill a queue of 64 KiB.
    fired.delete("overflowed");
    for (const [name, count] of fired) expect(count, name).toBeGreaterThan(0);
  });

  test("gives every checker something to look at", () => {
    const looks = new Map<string, number>();
    for (const report of reports) {
      for (const [name, count] of Object.entries(report.looks)) {
        looks.set(name, (looks.get(name) ?? 0) + count);
      }
    }
    const ofParts = [
      "promises",
      "convergence",
      "keptValues",
      "scuttlebutt",
      "judgements",
      "totals",
    ];
    const names = [...allCheckers().map(({ name }) => name), ...ofParts];
    expect([...looks.keys()].toSorted()).toEqual(names.toSorted());
    for (const [name, count] of looks) expect(count, name).toBeGreaterThan(SEEDS);
  });

  test("has small clusters and large ones", () => {
    const sizes = reports.map(({ nodes }) => nodes).toSorted((a, b) => a - b);
    expect(sizes[0]).toBeLessThan(4);
    expect(sizes.at(-1)).toBeGreaterThan(16);
    expect(sizes[SEEDS / 2]).toBeLessThan(13);
  });
});
