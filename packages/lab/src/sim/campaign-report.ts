/**
 * The result of a campaign, as text and as data.
 * @module
 */
import { quantile, sum } from "../figures/statistics.ts";
import { columns } from "@hearsay/terminal/tables";
import { countersText, doneText, MS_PER_HOUR, total } from "./seed-batch.ts";
import type { SeedResult } from "./seed-work.ts";
import type { Elapsed } from "./stopwatch.ts";

export interface CampaignReport {
  /** The number of seeds that were run. */
  readonly seeds: number;
  /** The number of seeds that were not run because the campaign was interrupted. */
  readonly missing: number;
  /**
   * The number of simulation events: delivered packets, delivered stream chunks and expired timers.
   */
  readonly steps: number;
  /**
   * The speed of the campaign. It is the only part of the report that the seeds do not determine.
   */
  readonly speed: Speed;
  readonly virtualHours: number;
  /**
   * The milliseconds from the last fault until all nodes agreed, over all seeds that waited for
   * agreement.
   */
  readonly agreement: { readonly p50: number; readonly p99: number; readonly most: number };
  /** The number of seeds with each class of fault. */
  readonly faults: Readonly<Record<string, number>>;
  /** How often each network fault occurred. */
  readonly fired: Readonly<Record<string, number>>;
  /** The number of comparisons that each checker made. */
  readonly looks: Readonly<Record<string, number>>;
  readonly failures: readonly SeedResult[];
}

export interface Speed extends Elapsed {
  /** The number of events per second of real time. */
  readonly eventsPerSecond: number;
  /** The ratio of virtual time to real time. */
  readonly timesRealTime: number;
}

export function campaignReport(
  results: readonly (SeedResult | undefined)[],
  elapsed: Elapsed,
): CampaignReport {
  const done = results.filter((result) => result !== undefined);
  const agreed = done.flatMap(({ agreedAfterMs }) => agreedAfterMs ?? []);
  const at = (share: number): number => (agreed.length === 0 ? 0 : quantile(agreed, share));
  const steps = sum(done.map((one) => one.steps));
  const virtualMs = sum(done.map((one) => one.virtualMs));
  return {
    seeds: done.length,
    missing: results.length - done.length,
    steps,
    speed: {
      ...elapsed,
      eventsPerSecond: Math.round(steps / elapsed.seconds),
      timesRealTime: Math.round(virtualMs / 1000 / elapsed.seconds),
    },
    virtualHours: virtualMs / MS_PER_HOUR,
    agreement: { p50: at(0.5), p99: at(0.99), most: at(1) },
    faults: total(done.map(({ faults }) => Object.fromEntries(faults.map((name) => [name, 1])))),
    fired: total(done.map(({ fired }) => fired)),
    looks: total(done.map(({ looks }) => looks)),
    failures: done.filter(({ violation }) => violation !== undefined),
  };
}

export function campaignText(
  report: CampaignReport,
  nodes: readonly [least: number, most: number],
  parts?: string,
): string {
  const { seeds, missing, steps, speed, virtualHours, agreement, failures } = report;
  const figures = [
    ["seeds", doneText(seeds, missing)],
    ["events", `${steps}`],
    ["took", tookText(speed)],
    ["events a second", `${speed.eventsPerSecond}`],
    ["virtual time", `${virtualHours.toFixed(1)} h, ${speed.timesRealTime} times real time`],
    [
      "agreement after the last fault",
      `p50 ${agreement.p50} ms, p99 ${agreement.p99} ms, max ${agreement.most} ms`,
    ],
    ["seeds with each class of fault", countersText(report.faults) || "none"],
    ["struck", countersText(report.fired) || "none"],
    ["comparisons by checkers", countersText(report.looks) || "none"],
    ["violations", `${failures.length}`],
  ];
  return [
    columns(["CAMPAIGN", ""], figures),
    ...failures.map((one) => failureText(one, nodes, parts)),
  ].join("\n");
}

function tookText({ seconds, cpuSeconds }: Elapsed): string {
  const cpu = cpuSeconds === undefined ? "" : `, ${cpuSeconds.toFixed(1)} s of CPU`;
  return `${seconds.toFixed(1)} s${cpu}`;
}

function failureText(
  result: SeedResult,
  [min, max]: readonly [number, number],
  parts: string | undefined,
): string {
  const { seed, violation, scenario, shrunk, wire } = result;
  if (violation === undefined) return "";
  const { checker, at, node, message } = violation;
  const lines = [
    `seed ${seed}: ${checker} at ${Math.round(at)} ms: ${node} ${message}`,
    `  again: hearsay sim campaign --seeds 1 --seed ${seed} --nodes ${min}..${max} --wire ${wire}${parts === undefined ? "" : ` --with ${parts}`}`,
    ...(shrunk ?? scenario)
      .trimEnd()
      .split("\n")
      .map((line) => `  | ${line}`),
  ];
  return `\n${lines.join("\n")}`;
}
