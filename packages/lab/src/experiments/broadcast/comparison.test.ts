import { expect, test } from "vitest";
import { cellsOf, parameterOptions } from "../arguments.ts";
import { experimentPlots } from "../experiment-plots.ts";
import { cellName } from "../experiment-report.ts";
import type { Experiment } from "../experiment.ts";
import { COMPARISON } from "./comparison.ts";
import { CONTENDERS } from "./contenders.ts";

const N = 60;
const experiment = COMPARISON as unknown as Experiment;

function measure(protocol: string, parameters: object = {}): Record<string, number | undefined> {
  const sample = COMPARISON.run({ ...COMPARISON.defaults, n: N, protocol, ...parameters }, 1);
  return Object.fromEntries(Object.entries(sample).map(([name, values]) => [name, values.at(-1)]));
}

test.each(Object.keys(CONTENDERS))(
  "%s has every measure, and with repair survives loss and crashes",
  (name) => {
    const values = measure(`${name}+repair`, { loss: 0.1, killShare: 0.2, spreadMs: 20_000 });
    expect(Object.keys(values)).toEqual(Object.keys(COMPARISON.measures));
    expect(Object.values(values).filter((value) => !Number.isFinite(value))).toEqual([]);
    expect(values).toMatchObject({ reach: 1, within: 1 });
    expect(values.redundancy).toBeGreaterThanOrEqual(0);
    expect(values.bytes).toBeGreaterThan(100);
  },
);

test("the measures of mail, flooding and the trees equal their formulas", () => {
  expect(measure("mail", { latencyMs: [7, 7] })).toMatchObject({
    meanMs: 7,
    lastMs: 7,
    hops: 1,
    messages: (N - 1) / N,
    redundancy: 0,
    busiest: N - 1,
  });
  // Every node but the publisher forwards on three of its four links.
  expect(measure("flood").messages).toBe((3 * N + 1) / N);
  expect([measure("plumtree").redundancy, measure("tree").redundancy]).toEqual([0, 0]);
});

test("loss costs mail some nodes, and costs protocols on links time and copies", () => {
  expect(measure("mail", { loss: 0.3 }).reach).toBeLessThan(0.9);
  const [calm, lossy] = [measure("flood"), measure("flood", { loss: 0.3 })];
  expect(lossy.reach).toBe(1);
  expect(lossy.lastMs).toBeGreaterThan(200);
  expect(lossy.messages).toBeGreaterThan(1.2 * (calm.messages as number));
});

test("a broadcast that reaches nobody has no latency", () => {
  expect(measure("flood", { loss: 1 })).toMatchObject({ reach: 1 / N, meanMs: undefined });
});

test("a payload that a protocol refuses is an error with a remedy", () => {
  expect(() => measure("mail", { payloadBytes: 5000 })).toThrow("lower --payload-bytes");
});

test("crashes that leave no receiver are refused", () => {
  const cells = (killShare: number) => cellsOf(experiment, { protocol: "mail", n: 10, killShare });
  expect(cells(0.8)).toHaveLength(1);
  for (const share of [0.9, 1]) expect(() => cells(share)).toThrow("--kill-share: expected");
});

test("--protocol sir names the protocol that is SIR", () => {
  const option = parameterOptions(experiment).find(({ long }) => long === "--protocol");
  expect(() => option?.parseArg?.("sir", undefined)).toThrow("SIR is rumor");
});

test("an option multiplies only the protocols that have it", () => {
  const cells = cellsOf(experiment, { protocol: ["rumor", "flood"], k: [1, 2] });
  expect(cells.map(cellName)).toEqual(["rumor, k 1", "rumor, k 2", "flood"]);
});

test.each([
  [{ k: [1, 2] }, ["rumor, k 1", "rumor, k 2", "mail"], ["messages"]],
  [{ loss: [0, 0.5] }, ["0", "0.5"], ["rumor", "mail"]],
])("the plots of a sweep over %j show every cell", (flags, xNames, lines) => {
  const cells = cellsOf(experiment, { protocol: ["rumor", "mail"], n: N, ...flags }).map(
    ({ swept, parameters }) => ({
      swept,
      parameters,
      runs: 1,
      values: experiment.run(parameters, 1),
    }),
  );
  const plots = experimentPlots({ protocol: "broadcast", experiment, seed: 1, cells });
  expect(plots[0]?.series.map(({ name }) => name)).toEqual(cells.map(cellName));
  const messages = plots.find(({ yLabel }) => yLabel === "mean messages");
  expect(messages).toMatchObject({ xNames, series: lines.map((name) => ({ name })) });
  expect(messages?.series.flatMap(({ y }) => y)).not.toContain(null);
});
