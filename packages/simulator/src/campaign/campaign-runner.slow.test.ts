import { describe, expect, onTestFinished, test, vi } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import { Stories } from "../checkers/stories.ts";
import { planSeed, runCampaignSeed } from "./campaign.ts";
import { planOf } from "./plan.ts";
import { RARE_FAULTS } from "./rare-faults.ts";
import { shrinkScenario } from "./shrink.ts";
import { checkStory } from "./story.ts";

test("the same seed gives the same report", () => {
  const options = { nodes: [2, 12] } as const;
  expect(runCampaignSeed(7, options)).toEqual(runCampaignSeed(7, options));
  expect(planOf(7, options).text).not.toBe(planOf(8, options).text);
});

test("a seed that fails is shrunk if it may try, to a scenario in which the same checker fails", () => {
  const planted = vi.spyOn(Stories.prototype, "event");
  planted.mockImplementation(({ event }) => (event.type === "suspect" ? "suspects" : undefined));
  onTestFinished(() => planted.mockRestore());
  const plain = runCampaignSeed(7, { nodes: [4, 4] });
  const { shrunk = "", ...report } = runCampaignSeed(7, { nodes: [4, 4], maxTries: 20 });
  expect(report).toStrictEqual(plain);
  expect(report.violation?.checker).toBe("stories");
  expect(shrunk.length).toBeLessThan(report.scenario.length / 2);
  expect(checkStory(shrunk).violation?.checker).toBe("stories");
});

test("objects and bytes produce the same transcript", () => {
  for (const seed of [3, 5, 11]) {
    const objects = runCampaignSeed(seed, { nodes: [2, 12], wire: "objects" });
    const bytes = runCampaignSeed(seed, { nodes: [2, 12], wire: "bytes" });
    const { codec, ...looks } = bytes.looks;
    expect(codec).toBeGreaterThan(100);
    expect({ ...bytes, looks }).toEqual({ ...objects, wire: "bytes" });
  }
});

test("a rare fault is in few seeds", () => {
  for (const { name } of RARE_FAULTS) {
    const plans = Array.from({ length: 400 }, (_, seed) => planOf(seed));
    const having = plans.filter(({ faults }) => faults.includes(name)).length;
    expect(having, name).toBeGreaterThan(10);
    expect(having, name).toBeLessThan(60);
  }
});

test("whoever says that it is another one is gone when all agree", () => {
  const seed = Array.from({ length: 400 }, (_, i) => i).find((one) => {
    return planOf(one, { nodes: [4, 12] }).faults.includes("namesake");
  });
  const { violation, scenario, fired, looks } = runCampaignSeed(seed!, { nodes: [4, 12] });
  expect(violation, scenario).toBeUndefined();
  expect(scenario).toMatch(/^add s1 as n\d+$/m);
  expect(scenario).toMatch(/^calm\nkill s1/m);
  expect(fired["namesakes"]).toBeGreaterThan(0);
  expect(looks["stories"]).toBeGreaterThan(10);
});

test("one seed in eight has topics, and keeps what they promise; with them a seed produces the same transcript", () => {
  const seeds = Array.from({ length: 64 }, (_, i) => i + 1);
  const topical = seeds.filter((seed) => / topics=/.test(planOf(seed).text));
  expect(topical.length).toBeGreaterThan(3);
  for (const seed of topical.slice(0, sized(1, 3))) {
    const report = runCampaignSeed(seed, { nodes: [4, 12], topics: true });
    expect(report.violation).toBeUndefined();
    expect(report.scenario).toMatch(/^publish n\d+$/m);
  }
  const added = /^(?:publish .*|topics|run 200000ms)\n| topics=\w+/gm;
  const [withThem, without] = [true, false].map((topics) => planOf(9, { topics }).text);
  expect(withThem!.replaceAll(added, "")).toBe(without!.replaceAll(added, ""));
});

test("seeds with topics run what createNode runs, and also the toolkit protocols", () => {
  const seeds = Array.from({ length: 64 }, (_, i) => i + 1);
  const protocols = seeds.flatMap((seed) => / topics=(\w+)/.exec(planOf(seed).text)?.[1] ?? []);
  expect(new Set(protocols)).toEqual(new Set(["pubsub", "randomLinks", "hyparview"]));
});

test("one seed in eight has state, and keeps what it promises; with it a seed produces the same transcript", () => {
  const seeds = Array.from({ length: 64 }, (_, i) => i + 1);
  const telling = seeds.filter((seed) => / state=on/.test(planOf(seed).text));
  expect(telling.length).toBeGreaterThan(3);
  for (const seed of telling.slice(0, sized(1, 3))) {
    const report = runCampaignSeed(seed, { nodes: [4, 12] });
    expect(report.violation).toBeUndefined();
    expect(report.scenario).toMatch(/^tell n\d+/m);
  }
  const added = /^(?:tell .*|state|run 200000ms)\n| state=on/gm;
  const [withIt, without] = [true, false].map((state) => planOf(9, { state }).text);
  expect(withIt!.replaceAll(added, "")).toBe(without!.replaceAll(added, ""));
});

test("one seed in eight has keys, and any has if it is told to", () => {
  const wires = Array.from({ length: 400 }, (_, seed) => planSeed(seed).wire);
  for (const wire of ["sealed", "bytes"]) {
    const share = wires.filter((one) => one === wire).length / wires.length;
    expect(share, wire).toBeGreaterThan(1 / 16);
    expect(share, wire).toBeLessThan(1 / 4);
  }
  const { text, wire } = planSeed(3, { wire: "sealed" });
  expect(wire).toBe("sealed");
  expect(text).toMatch(/^cluster .* key=k1 label=dc1$/m);
  expect(planSeed(3, { wire: "objects" }).text).not.toContain("key=");
});

test("every seed has a plan, however small the cluster and whatever has gone wrong in it", () => {
  for (let seed = 1; seed <= 1000; seed++) {
    expect(planSeed(seed, { nodes: [2, 4], wire: "sealed" }).text).toMatch(/^cluster /);
  }
});

test("impossible numbers of nodes are refused", () => {
  expect(() => planOf(1, { nodes: [1, 5] })).toThrow(HearsayError);
  expect(() => planOf(1, { nodes: [5, 4] })).toThrow(/smaller first/);
  expect(() => planOf(1, { nodes: [2, 5000] })).toThrow(/1024/);
});

describe("a failing scenario", () => {
  const failing = [
    "cluster n1..n20 preset=local seed=3",
    "run 500ms",
    "tags n4 role=r1",
    "kill n7",
    "run 30000ms",
    "isolate n2 n3",
    "run 2000ms",
    "run until agreed max 100ms",
    "",
  ].join("\n");
  const fails = (text: string): boolean => checkStory(text).violation?.checker === "liveness";

  test("is reported with the checker, the time and a sentence", () => {
    const { violation } = checkStory(failing);
    expect(violation?.checker).toBe("liveness");
    expect(violation?.message).toMatch(/no agreement within 100ms/);
  });

  test("becomes small: fewer commands, nodes, and shorter waits", () => {
    const small = shrinkScenario(failing, fails);
    expect(fails(small)).toBe(true);
    const lines = small.trim().split("\n");
    expect(lines.length).toBeLessThanOrEqual(3);
    expect(small).not.toContain("n20");
    expect(small).not.toContain("30000ms");
  });

  test("keeps its end, in which the faults stop, if it fails there, and loses it if it fails before", () => {
    const ending = failing.replace("run until", "calm\nrun until").replace("max 100ms", "max 0ms");
    const small = shrinkScenario(ending, fails);
    expect(small).toContain("\ncalm\nrun until agreed max 0ms\n");
    const before = (text: string): boolean => text.includes("kill n7");
    expect(shrinkScenario(ending, before)).toBe("cluster n1..n7 preset=local seed=3\nkill n7\n");
  });

  test("waits after its faults as long as it did: what is promised by then is not promised sooner", () => {
    const late = failing.replace("run until agreed max 100ms", "calm\nrun 8000ms");
    const small = shrinkScenario(late, (text) => /kill n7[^]*calm\nrun/.test(text));
    expect(small).toBe("cluster n1..n7 preset=local seed=3\nkill n7\ncalm\nrun 8000ms\n");
  });

  test("stays as it is when there are no tries left", () => {
    expect(shrinkScenario(failing, fails, { maxTries: 0 })).toBe(failing);
  });

  test("is not mistaken for one that cannot be carried out", () => {
    expect(() => checkStory("cluster a b\nkill z\n")).toThrow(/line 2/);
  });
});

test("one seed in eight has second opinions, which are right in the end; with them a seed produces the same transcript", () => {
  const seeds = Array.from({ length: 64 }, (_, i) => i + 1);
  const doubted = seeds.filter((seed) => / detector=/.test(planOf(seed).text));
  expect(doubted.length).toBeGreaterThan(3);
  for (const seed of seeds.slice(0, sized(3, 6))) {
    const report = runCampaignSeed(seed, { nodes: [4, 12], detector: true });
    expect(report.violation, report.scenario).toBeUndefined();
  }
  const added = /^(?:judgements|run 200000ms)\n| detector=\w+/gm;
  const [withThem, without] = [true, false].map((detector) => planOf(9, { detector }).text);
  expect(withThem!.replaceAll(added, "")).toBe(without!.replaceAll(added, ""));
});

describe("seeds that campaigns have failed with", () => {
  const nothing = { topics: false, maps: false, state: false, detector: false, aggregates: false };

  test.each([
    ["state", 1185, "two runs of a node in one second"],
    ["state", 1320, "a deletion forgotten, heard of before the deletion"],
    ["aggregates", 1081, "two whose cycles fall together"],
    ["aggregates", 2034, "a ghost at the address of a living one"],
    ["detector", 2034, "a ghost at the address of a living one"],
  ] as const)("%s, seed %i: %s", (part, seed, _why) => {
    const report = runCampaignSeed(seed, { ...nothing, nodes: [2, 16], [part]: true });
    expect(report.violation).toBeUndefined();
  });
});
