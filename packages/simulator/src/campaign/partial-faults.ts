/**
 * Classes of faults that leave a member partially working. They are inserted into a finished plan
 * and use a separate random stream, so that they do not change the other faults of a seed.
 * @module
 */
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { Fault } from "./fault.ts";
import { PlannedNodes } from "./planned-nodes.ts";
import { pickOne } from "./planning.ts";

/** One in this many seeds has partial faults. */
const ONE_IN = 3;
/** The id of the random stream. Changing it would change the plans of known seeds. */
const STREAM = 75;
/** The waits range from less than a lease to enough time for a member to become degraded. */
const WAITS_MS = [2000, 10_000, 45_000] as const;

/** Selects the incoming links of one node, its outgoing links, or both. */
export function linksOfOne(planned: PlannedNodes, rng: Rng): string {
  const name = planned.one(planned.all);
  const others = planned.all.filter((other) => other !== name).join(" ");
  return others === ""
    ? name
    : pickOne([name, `${name} -> ${others}`, `${others} -> ${name}`], rng);
}

function halfOfTheTime(timesMs: readonly number[], rng: Rng): string {
  const ms = pickOne(timesMs, rng);
  return `for ${ms}ms every ${2 * ms}ms`;
}

export const PARTIAL_FAULTS: readonly Fault[] = [
  { name: "silence", commands: (planned, rng) => [`silence ${linksOfOne(planned, rng)}`] },
  {
    name: "blackhole",
    // Include small size limits, because most messages in campaigns are far smaller than a real
    // MTU.
    commands: (planned, rng) => [
      `blackhole ${linksOfOne(planned, rng)} ${pickOne([200, 536, 1400], rng)}`,
    ],
  },
  {
    name: "heavyLoss",
    commands: (planned, rng) => [`loss ${linksOfOne(planned, rng)} ${pickOne([50, 80], rng)}%`],
  },
  {
    name: "flap",
    commands: (planned, rng) => [
      `flap ${linksOfOne(planned, rng)} ${halfOfTheTime([700, 3000, 10_000], rng)}`,
    ],
  },
  {
    name: "stall",
    commands: (planned, rng) => [
      `stall ${planned.one(planned.all)} ${halfOfTheTime([200, 500, 2000], rng)}`,
    ],
  },
];

/** Whether a campaign gives this seed partial faults. */
export function hasPartialFaults(seed: number): boolean {
  return seed % ONE_IN === 0;
}

/**
 * Inserts one or two partial faults into a plan, each after a wait, and returns their names. The
 * faults affect only the first `nodes` nodes.
 */
export function insertPartialFaults(lines: string[], seed: number, nodes: number): string[] {
  const rng = new Sfc32(seed, STREAM);
  const planned = new PlannedNodes(nodes, rng);
  return Array.from({ length: 1 + rng.below(2) }, () => {
    const faults = lines.slice(0, lines.indexOf("calm"));
    const waits = faults.flatMap((line, i) => (line.startsWith("run ") ? [i] : []));
    const at = waits.length === 0 ? 0 : pickOne(waits, rng);
    const fault = pickOne(PARTIAL_FAULTS, rng);
    lines.splice(at + 1, 0, ...fault.commands(planned, rng), `run ${pickOne(WAITS_MS, rng)}ms`);
    return fault.name;
  });
}
