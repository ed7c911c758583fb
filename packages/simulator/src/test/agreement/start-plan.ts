/**
 * The faults of a history in which only some nodes are seeds, or all have a fixed list. The seeds
 * restart beside running members, with and without a fault between them.
 * @see plan.ts for the commands
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../../hearsay/src/core/kernel/index.ts";
import { PlannedNodes } from "../../campaign/planned-nodes.ts";
import { pickOne } from "../../campaign/planning.ts";
import type { Setup, Start } from "./setup.ts";

/** From before any member notices the exit, to after all have declared the node dead. */
const DOWN_MS = [0, 0, 150, 1000, 3000, 8000, 20_000] as const;
/** From the start of the processes: less than the wait of a new ring, and more. */
const FAULT_MS = [1000, 3500, 8000, 8000, 12_000] as const;
/** With silent addresses in its list, a node is ready only after 30 s. */
const LIST_FAULT_MS = [3500, 8000, 38_000, 38_000] as const;

export function startPlanOf(setup: Setup): string {
  const rng = new Sfc32(setup.seed);
  const planned = new PlannedNodes(setup.nodes, rng);
  // Some restarts strike while the first ring is bootstrapped.
  const first = rng.below(10) === 0 ? [`run ${rng.below(6000)}ms`] : ["bootstrap", "run 2500ms"];
  const lines = [`cluster ${planned.range} seed=${setup.seed}`, ...first];
  for (let rounds = 1 + rng.below(2); rounds > 0; rounds--) {
    lines.push(...restart(setup, planned, rng), `run ${pickOne([1000, 7000, 9000], rng)}ms`);
  }
  // A seed can stay down for good, as long as a majority runs and another seed remains.
  const { count } = setup.start as Start;
  if (count > 1 && setup.nodes > 3 && first.length > 1 && rng.below(3) === 0) {
    const name = `n${count}`;
    lines.push(`close ${name}`, `retire ${name}`, "run 3000ms", "restart n1", "run 1000ms");
  }
  return `${[...lines, "calm", "revive"].join("\n")}\n`;
}

function restart(setup: Setup, planned: PlannedNodes, rng: Rng): string[] {
  const { by, count } = setup.start as Start;
  const { all } = planned;
  const seeds = all.slice(0, count);
  const isEverySeed = count < all.length && rng.below(4) > 0;
  const some = isEverySeed ? seeds : planned.some(seeds, all.length - 1);
  const companion = rng.below(5) === 0 ? planned.one(all) : undefined;
  const names = all.filter((name) => some.includes(name) || name === companion);
  const down = [
    `${pickOne(["kill", "kill", "close", "close", "leave", "stop"], rng)} ${names.join(" ")}`,
    `run ${pickOne(DOWN_MS, rng)}ms`,
  ];
  const up = `${setup.hasDisks && rng.below(2) === 0 ? "reinstall" : "restart"} ${names.join(" ")}`;
  if (rng.below(2) === 0 || names.length === all.length) return [...down, up];

  const faultMs = pickOne<number>(by === "list" ? LIST_FAULT_MS : FAULT_MS, rng);
  const side = rng.below(4) === 0 ? planned.some(all, all.length - 1) : names;
  const [one, other] = [side.join(" "), all.filter((name) => !side.includes(name)).join(" ")];
  const kind = rng.below(8);
  if (kind === 0 && side === names) {
    return [...down, `pause ${other} for ${faultMs}ms`, up, `run ${faultMs}ms`];
  }
  const fault = kind === 1 ? `cut ${other} -> ${one}` : `partition ${one} | ${other}`;
  const orders = [
    [fault, `run ${pickOne([0, 3000, 8000], rng)}ms`, ...down, up],
    [...down, fault, up],
    [...down, up, `run ${pickOne([10, 500, 2500], rng)}ms`, fault],
  ];
  return [...pickOne(orders, rng), `run ${faultMs}ms`, "repair"];
}
