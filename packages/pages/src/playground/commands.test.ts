import { expect, it } from "vitest";
import { networkActions, nodeActions } from "./commands.ts";
import { momentOf, viewsOf } from "./moment.ts";
import { runText } from "./run.ts";
import { runCluster } from "./run-cluster.ts";
import { withCommand } from "./scenario-edit.ts";
import { FIRST_SCENARIO } from "./starts.ts";

it.each([
  ["cluster a b c seed=7\nkill a\nrun 1s", "a", ["Lose its host", "Pause"]],
  ["cluster a b c seed=7\npause a\nline a 1kbit\nrun 1s", "a", []],
  ["cluster a b seed=7\nrun 1s\nadd c", "a", []],
  [
    "cluster a seed=7\nrun 1s",
    "a",
    ["Lose its host", "Cut off", "Drop what it sends", "Partition the network"],
  ],
  ["crowd 9 rumor\npublish n1\nrun 1 round", "n2", ["Publish"]],
  ["crowd 9 anti-entropy\nkill n2\nrun 1 round", "n2", ["Publish", "Kill"]],
])("offers only commands that run, or says why not: %j", (scenario, node, impossible) => {
  const run = runText(scenario);
  const actions = [...nodeActions(run, 0, node), ...networkActions(run, 0)];
  const [refused, offered] = [
    actions.filter(({ obstacle }) => obstacle !== undefined),
    actions.filter(({ obstacle }) => obstacle === undefined),
  ];
  expect(refused.map(({ label }) => label)).toEqual(impossible);
  for (const { command } of offered) {
    expect(() => runText(withCommand(scenario, run, 0, command).scenario)).not.toThrow();
  }
});

it("heals partitions, packet loss and slow lines together", () => {
  const faults = "cluster a b c seed=7\npartition a | b c\nloss 30%\nline b 1kbit\nrun 1s";
  const heal = networkActions(runText(faults), 1000).find(({ label }) => label.startsWith("Heal"));
  const [run] = runCluster(`${faults}\n${heal?.command}\nrun 5s`);
  expect(momentOf(run, 1000)).toMatchObject({ lossPercent: 0, limited: new Set() });
  expect(run.packets.filter(({ at, lost }) => lost && at > 1000)).toEqual([]);
});

it("detects a kill sooner than a lost host, and starts both nodes again", () => {
  let scenario = FIRST_SCENARIO;
  const press = (at: number, node: string, name: string): void => {
    const run = runText(scenario);
    const { command } = nodeActions(run, at, node).find(({ label }) => label === name)!;
    scenario = withCommand(scenario, run, at, command).scenario;
  };
  press(2000, "n2", "Kill");
  press(2000, "n3", "Lose its host");
  for (const node of ["n2", "n3"]) press(12_000, node, "Start again");
  const [run] = runCluster(scenario);
  const seen = (at: number) => ["n2", "n3"].map((about) => viewsOf(run, about, at).get("n1"));
  expect([3000, 11_000, 15_000].map(seen)).toEqual([
    ["dead", "alive"],
    ["dead", "dead"],
    ["alive", "alive"],
  ]);
  const lost = (at: number) => [...momentOf(run, at).lost];
  expect([1000, 3000, 15_000].map(lost)).toEqual([[], ["n3"], []]);
});
