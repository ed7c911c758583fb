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

/** The older instance of a mixed pair has the previous release at first, and this release later. */
test.each(
  ["list", "dns"].flatMap((find) =>
    ["kill m1; run 8000; start m1", "partition m1 for 40000", "pause m1 for 10000"].map(
      (fault) => [find, fault] as const,
    ),
  ),
)("a mixed pair with %s runs no job or tick twice after: %s", async (find, fault) => {
  const replace = (it: string) => `close ${it}; await exit ${it}; start ${it}; await ready ${it}`;
  for (const steps of [
    `upgrade; ${replace("m2")}`,
    `upgrade; ${replace("m1")}; ${replace("m2")}; roll back; ${replace("m2")}`,
  ]) {
    const service = `service release=previous find=${find} size=2 workloads=job,ticks`;
    const run = await runPlan(
      parsePlan(`${service}; run 10000; ${steps}; run 8000; ${fault}; run 45000`),
    );
    expect(unexpected(judge(run)).map(describeFinding)).toEqual([]);
  }
});
