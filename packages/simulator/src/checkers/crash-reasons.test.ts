/** The transcript of a scenario and the checkers know the reasons `crashed` and `restarted`. */
import { expect, test } from "vitest";
import type { MemberEvent, Reason } from "../../../hearsay/src/gossip/swim/index.ts";
import { ScenarioRunner } from "../scenario/scenario-runner.ts";
import { runScenario } from "../scenario/scenario.ts";
import { Stories } from "./stories.ts";

const CLUSTER = "cluster a b c d preset=local seed=7 latency=5ms";

test("a transcript names the witnesses of a crash, but only with watches", () => {
  const crash = (watches: boolean): string =>
    runScenario(`${CLUSTER} watches=${watches}\nrun 2s\nkill d\nrun 1s`);
  expect(crash(true)).toMatch(/ a +suspects d: crashed, witnessed by \w, \w, \w$/mu);
  expect(crash(true)).toMatch(/ a +declares d dead: crashed, witnessed by \w, \w, \w$/mu);
  expect(crash(false)).not.toContain("dead");
});

test("a transcript shows a restart, and no change of tags", () => {
  const text = runScenario(
    `${CLUSTER} watches=true\nrun 2s\nkill d\nrestart d with memory\nrun 1s`,
  );
  expect(text).toMatch(/ a +d has restarted$/mu);
  expect(text).not.toContain("tags");
});

type Report = readonly [type: MemberEvent["type"], state: string, reason: Reason];

const RESTARTED: Reason = { type: "restarted" };
const crashed = (by: string, ...witnesses: string[]): Reason => ({
  type: "crashed",
  by,
  witnesses,
});
const SUSPECTED: Report = ["suspect", "suspect", crashed("b", "b", "c")];

/** Returns the checker's objections if `a` reports these events about the alive member `d`. */
function objectionsTo(...reports: Report[]): string[] {
  const runner = new ScenarioRunner();
  runner.run({ number: 1, text: CLUSTER });
  const stories = new Stories();
  stories.began(runner.cluster!);
  const join: Report = ["join", "alive", { type: "started" }];
  return [join, ...reports].flatMap(([type, state, reason]) => {
    const event = { type, member: { name: "d", state, incarnation: 1 }, reason } as MemberEvent;
    return stories.event({ at: event.at, node: "a", event }) ?? [];
  });
}

test("the checker accepts a crash, and the restart of an alive member", () => {
  expect(objectionsTo(SUSPECTED, ["fail", "dead", SUSPECTED[2]])).toEqual([]);
  expect(objectionsTo(["update", "alive", RESTARTED])).toEqual([]);
});

test.each<[Report, string]>([
  [["update", "suspect", { type: "tagsSet" }], "whose state is suspect"],
  [["fail", "dead", RESTARTED], "because of a restart"],
  [["leave", "left", crashed("b", "b")], "because of a crash"],
  [["fail", "dead", crashed("b", "c", "b")], "the witnesses c, b"],
  [["fail", "dead", crashed("b", "b", "b")], "the witnesses b, b"],
  [["fail", "dead", crashed("b", "b", "d")], "the witnesses b, d"],
])("the checker rejects %j", (report, objection) => {
  expect(objectionsTo(report)).toEqual([expect.stringContaining(objection)]);
});
