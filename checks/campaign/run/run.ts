/**
 * Runs one plan, from the first start to the last reading.
 * @module
 */
import type { Conditions } from "../conditions/conditions.ts";
import type { Plan } from "../plan/plan.ts";
import { Ending } from "./ending.ts";
import type { History } from "./history.ts";
import { Machines } from "./machines.ts";
import type { Plant } from "./machines.ts";
import { Operator } from "./operator.ts";
import type { Workload } from "./workload.ts";

export interface Run {
  readonly history: History;
  readonly given: Conditions;
  readonly workloads: ReadonlyMap<string, Workload>;
}

export async function runPlan({ service, steps }: Plan, plant?: Plant): Promise<Run> {
  const machines = new Machines(service, plant);
  const { cluster, history } = machines;
  if (service.release === "previous" || steps.includes("roll back")) await machines.loadPrevious();
  const operator = new Operator(machines);
  const ending = new Ending(operator, machines);
  const play = async (): Promise<void> => {
    await operator.perform(steps);
    await ending.recover();
    await ending.finish();
  };
  await cluster
    .run(play, { within: "3h" })
    .catch((error: unknown) => history.uncaught.push(String((error as Error).stack ?? error)));
  history.endMs = cluster.now();
  await cluster.close();
  return { history, given: operator.given(), workloads: operator.workloads };
}
