/**
 * The faults of a history in which the instances open their rings at the first use, long after
 * their start.
 * @see plan.ts for the commands
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../../hearsay/src/core/kernel/index.ts";
import { PlannedNodes } from "../../campaign/planned-nodes.ts";
import { pickOne } from "../../campaign/planning.ts";
import type { Late, Setup } from "./setup.ts";

interface Scene {
  readonly planned: PlannedNodes;
  readonly rng: Rng;
  readonly setup: Setup;
}

/** From before any member is declared dead, to long after the minute in which a failure is recent. */
const UNUSED_MS = [0, 3000, 15_000, 15_000, 70_000, 180_000] as const;
/** Long enough for a new ring's wait, an election, and some ticks and locks. */
const USE = "run 12000ms";

const SCENES: Readonly<Record<Late, (scene: Scene) => string[]>> = {
  partition: partitionBeforeUse,
  removal: removalAndReturn,
  restart: openDuringRestart,
  rollout: openAfterRollout,
};

export function latePlanOf(setup: Setup): string {
  const rng = new Sfc32(setup.seed);
  const planned = new PlannedNodes(setup.nodes, rng);
  const faults = SCENES[setup.late as Late]({ planned, rng, setup });
  const first = `cluster ${planned.range} seed=${setup.seed}`;
  return `${[first, "run 8000ms", ...faults, "calm", "revive"].join("\n")}\n`;
}

/** Both sides of a partition use the rings for the first time, perhaps with a new instance. */
function partitionBeforeUse(scene: Scene): string[] {
  const { planned, rng } = scene;
  const sides = sidesOf(scene, []);
  const lines = [partitionOf(sides), `run ${pickOne(UNUSED_MS, rng)}ms`];
  if (rng.below(3) === 0) {
    const name = planned.newcomer();
    planned.set(name, "live");
    pickOne(sides, rng).push(name);
    lines.push(`add ${name}`, partitionOf(sides), `run ${pickOne([0, 10_000], rng)}ms`);
  }
  return [...lines, openOn(scene, sides), USE, "repair"];
}

/** An operator removes crashed instances. They return, and a partition hides them again. */
function removalAndReturn(scene: Scene): string[] {
  const { planned, rng, setup } = scene;
  const isOpen = rng.below(4) === 0;
  // The first seed stays, so that the removed instances can join again.
  const count = Math.max(1, ((setup.nodes - 1) >> 1) - (rng.below(4) === 0 ? 1 : 0));
  const removed = draw(scene, planned.all.slice(1), count);
  const names = removed.join(" ");
  const sides = sidesOf(scene, removed);
  return [
    ...(isOpen ? [`open ${planned.all.join(" ")}`, "run 4000ms"] : []),
    `kill ${names}`,
    `run ${pickOne([15_000, 70_000], rng)}ms`,
    `remove ${names}`,
    "run 5000ms",
    // The manual tells a removed member to return with an empty disk.
    `reinstall ${names}`,
    `run ${isOpen ? 10_000 : pickOne([10_000, 60_000], rng)}ms`,
    partitionOf(sides),
    ...(isOpen ? [] : [`run ${pickOne([15_000, 40_000], rng)}ms`, openOn(scene, sides)]),
    USE,
    "repair",
  ];
}

/** All instances that use the rings restart together, and the others open the rings meanwhile. */
function openDuringRestart(scene: Scene): string[] {
  const { planned, rng } = scene;
  const late = planned.some(planned.all, planned.all.length >> 1);
  const voters = planned.all.filter((name) => !late.includes(name)).join(" ");
  return [
    `open ${voters}`,
    USE,
    `${pickOne(["close", "close", "stop", "kill"], rng)} ${voters}`,
    `run ${pickOne([0, 1000, 3000, 20_000], rng)}ms`,
    `open ${late.join(" ")}`,
    `run ${pickOne([500, 3000, 8000, 8000], rng)}ms`,
    `restart ${voters}`,
    "run 7000ms",
  ];
}

/** A deployment replaces the instances one by one, and the new instances have not used the rings yet. */
function openAfterRollout({ planned, rng }: Scene): string[] {
  const { all } = planned;
  const lines = [`open ${planned.some(all, all.length).join(" ")}`, USE];
  for (const name of rng.below(2) === 0 ? all : all.toReversed()) {
    lines.push(`add ${planned.newcomer()}`, "run 1000ms");
    lines.push(`close ${name}`, `retire ${name}`, "run 2000ms");
  }
  return lines;
}

/** Returns the smaller and the larger side. The smaller side often has all the seeds. */
function sidesOf(scene: Scene, hidden: readonly string[]): [string[], string[]] {
  const { planned, rng, setup } = scene;
  const { all } = planned;
  const candidates = all.filter((name) => !hidden.includes(name));
  const size = rng.below(4) === 0 ? 1 : all.length >> 1;
  const hasSeeds = setup.start !== undefined && setup.policy === "default" && rng.below(2) === 0;
  const small = hasSeeds ? candidates.slice(0, size) : draw(scene, candidates, size);
  return [small, all.filter((name) => !small.includes(name))];
}

function draw({ rng }: Scene, names: readonly string[], count: number): string[] {
  const rest = [...names];
  while (rest.length > count) rest.splice(rng.below(rest.length), 1);
  return rest;
}

function partitionOf(sides: readonly (readonly string[])[]): string {
  return `partition ${sides.map((side) => side.join(" ")).join(" | ")}`;
}

function openOn({ planned, rng }: Scene, sides: readonly (readonly string[])[]): string {
  const names = rng.below(2) === 0 ? sides.flat() : sides.map((side) => planned.one(side));
  return `open ${names.join(" ")}`;
}
