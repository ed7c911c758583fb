/** A service of each kind upgrades node by node from the previous release, and then rolls back. */
import { expect, test } from "vitest";
import { parsePlan } from "./plan/plan.ts";
import { runPlan } from "./run/run.ts";
import { describeFinding, judge, unexpected } from "./verdict/verdict.ts";

const ROLLOUT = ["m1", "m2", "m3"]
  .map((it) => `close ${it}; await exit ${it}; start ${it}; await ready ${it}; run 5000`)
  .join(";");

test.each([
  "find=list workloads=job,ticks,sessions,updates,maps,sets,counters,topics,presence,requests",
  "names=fixed policy=majority diskMs=1 workloads=job,ticks,locks,updates,maps",
  "find=postgres workloads=job,ticks,locks,updates,sessions,maps",
  ...["plumtree", "push", "pull", "pushpull"].map(
    (it) => `kind=gossip protocol=${it} workloads=topics,maps`,
  ),
])("a service with %s upgrades and rolls back", async (service) => {
  const steps = `run 10000; upgrade; ${ROLLOUT}; roll back; ${ROLLOUT}`;
  const run = await runPlan(parsePlan(`service release=previous ${service}; ${steps}`));
  expect(unexpected(judge(run)).map(describeFinding)).toEqual([]);
  expect(run.history.instances.map(({ release }) => release[0]).join("")).toBe("pppcccppp");
  expect(run.history.instances.flatMap(({ reports }) => reports)).toEqual([]);
});
