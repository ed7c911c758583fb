import { describe, expect, it } from "vitest";
import { CrowdScenario, isCrowdScenario, runCrowdScenario } from "./index.ts";
import type { CrowdMoment } from "./index.ts";

function momentsOf(text: string): readonly CrowdMoment[] {
  const moments: CrowdMoment[] = [];
  runCrowdScenario(text, (moment) => (moments[moment.round] = moment));
  return moments;
}

const RUMOR = "crowd 100 rumor k=1 seed=7\npublish n1\nrun until over max 50 rounds";

describe("the scenario of a crowd", () => {
  it("has a line for each round, and runs to the same lines again", () => {
    const text = runCrowdScenario(RUMOR);
    expect(text).toMatch(/----\nround {3}1 {4}98 susceptible {5}2 infective {5}0 removed\n/u);
    expect(text).toMatch(/ 0 infective {4}\d\d removed\n$/u);
    expect(runCrowdScenario(text)).toBe(text);
  });

  it.each([
    ["rumor k=1", 10, 200],
    ["anti-entropy", 20, 2000],
    ["plumtree", 10, 200],
    ["average", 10, 200],
  ])("counts the bytes that its nodes send: %s", (protocol, min, max) => {
    const publish = protocol === "average" ? "" : "publish n1\n";
    const last = momentsOf(`crowd 50 ${protocol} seed=7\n${publish}run 9 rounds`).at(-1);
    const perMessage = (last?.bytes ?? 0) / (last?.sent ?? 1);
    expect(perMessage).toBeGreaterThan(min);
    expect(perMessage).toBeLessThan(max);
  });

  it("is known by its first command", () => {
    expect(isCrowdScenario(`# A rumor.\n\n${RUMOR}`)).toBe(true);
    expect(isCrowdScenario("cluster crowd seed=1")).toBe(false);
    expect(isCrowdScenario("")).toBe(false);
  });

  it.each(["push", "pull", "pushPull"])(
    "brings an update to all nodes by comparisons: %s",
    (direction) => {
      const text = `crowd 50 anti-entropy direction=${direction} seed=3\npublish n2\nrun until over max 60 rounds`;
      const moments = momentsOf(text);
      expect(moments.at(-1)?.states).toEqual(Array.from({ length: 50 }, () => "infective"));
    },
  );

  it("keeps the mean of all numbers while they become the same", () => {
    const moments = momentsOf("crowd 50 average seed=3\nrun until over max 80 rounds");
    for (const { values = [] } of moments) {
      expect(values.reduce((sum, value) => sum + value, 0) / 50).toBeCloseTo(25.5);
    }
    for (const value of moments.at(-1)?.values ?? []) expect(value).toBeCloseTo(25.5, 3);
  });

  it("floods once, then sends one copy to each node, and mends the tree when a node dies", () => {
    const publish = "publish n1\nrun until over max 40 rounds";
    const text = `crowd 20 plumtree seed=5\n${publish}\n${publish}\nkill n2 n3\n${publish}\n${publish}`;
    const last = momentsOf(text).at(-1);
    expect(last?.states.filter((state) => state === "removed")).toHaveLength(18);
    expect(last?.links?.filter(({ isTree }) => isTree)).toHaveLength(17);
    expect(last?.text).toMatch(/^18 of 18 reached {3}17 copies /u);
  });
});

it.each([
  ["publish n1", /line 1: begin with a crowd/u],
  [
    "crowd 10 moon",
    /expected one of the protocols rumor, anti-entropy, average, plumtree, got moon/u,
  ],
  ["crowd 10 toString", /expected one of the protocols/u],
  ["crowd 1 rumor", /expected 2 to 100000 nodes/u],
  ["crowd 10 rumor q=2", /q: there is no such option/u],
  ["crowd 10 rumor k=x", /k: expected/u],
  ["crowd 10 rumor loss=200%", /0%\.\.100%/u],
  ["crowd 10 average k=2", /k: there is no such option/u],
  ["crowd 10 plumtree loss=5%", /links are reliable/u],
  ["crowd 9 plumtree degree=3", /degree: expected/u],
  ["crowd 10 rumor\npublish n11", /line 2: n11 is not a live node/u],
  ["crowd 10 rumor\nkill n1..n10", /line 2: at least one node must stay alive/u],
  ["crowd 10 rumor\nkill n1..n999999", /line 2: /u],
  ["crowd 10 rumor\npublish n1\npublish n2", /line 3: the previous rumor is still spreading/u],
  ["crowd 10 average\npublish n1", /publish is not available/u],
  ["crowd 10 rumor\nrun 5s", /run 12 rounds/u],
  ["crowd 10 rumor\nexplode", /there is no command "explode"/u],
  ["crowd 10 rumor\ncrowd 10 rumor", /a scenario can have only one crowd/u],
])("refuses %j with its line and what was expected", (text, message) => {
  const scenario = new CrowdScenario();
  const lines = text.split("\n").map((line, i) => ({ number: i + 1, text: line }));
  expect(() => lines.map((line) => scenario.run(line))).toThrow(message);
});
