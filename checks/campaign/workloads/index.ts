/**
 * The workloads, by the names that a plan uses.
 * @module
 */
import type { Conditions } from "../conditions/conditions.ts";
import type { History } from "../run/history.ts";
import type { MakeWorkload, Workload } from "../run/workload.ts";
import { aggregate } from "./aggregate.ts";
import { bulk } from "./bulk.ts";
import { calls } from "./calls.ts";
import { counters } from "./counters.ts";
import { job } from "./job.ts";
import { locks } from "./locks.ts";
import { maps, sets } from "./maps.ts";
import { members } from "./members.ts";
import { presence } from "./presence.ts";
import { requests } from "./requests.ts";
import { sessions } from "./sessions.ts";
import { ticks } from "./ticks.ts";
import { topics } from "./topics.ts";
import { updates } from "./updates.ts";

/** Every service has these workloads. */
const ALWAYS = { calls, members };

export const WORKLOADS: Readonly<Record<string, MakeWorkload>> = {
  ...ALWAYS,
  job,
  ticks,
  locks,
  updates,
  sessions,
  maps,
  sets,
  counters,
  topics,
  presence,
  requests,
  aggregate,
  bulk,
};

export function workloadNamed(name: string): MakeWorkload {
  const make = WORKLOADS[name];
  if (make !== undefined) return make;
  throw new Error(`"${name}" is no workload; expected ${Object.keys(WORKLOADS).join(", ")}`);
}

export function workloadsOf(history: History, given: () => Conditions): Map<string, Workload> {
  const names = [...Object.keys(ALWAYS), ...history.service.workloads];
  return new Map(names.map((name) => [name, workloadNamed(name)(history, given)]));
}
