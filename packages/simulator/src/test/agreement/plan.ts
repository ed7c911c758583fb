/**
 * The faults of a history of agreement. No fault waits for the end of another. Beside the commands of trials:
 *
 *     leave | stop | close | kill n1     the process ends so
 *     restart n1,  reinstall n1          it starts again, on its disk or on an empty one
 *     add x1,  replace n1 x1             a new name, on an empty disk or on that of n1
 *     retire n1                          it does not come back after the faults
 *     role n1 worker | idle,  weight n1 3
 *     reopen n1 n2 300                   closes the rings of the job and of the locks, and opens them again after so many ms
 *     open n1 n2                         opens the rings of a late history, also after each later restart
 *     remove n1 n2                       an operator calls `forceLeave`
 *     arbiter down | slow 700 | lossy | cut n1 | mended
 *     coordinator isolate | pause | kill | restart | reopen     strikes the current leader
 *     skew n1 40000                      steps a wall clock by so many ms, within what the manual allows
 *     upgrade                            from now on, processes start with this release
 *     bootstrap                          waits until the first ring serves, which must not take long
 *     revive                             after the faults, all that are not retired run and meet
 *
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../../hearsay/src/core/kernel/index.ts";
import { hasPartialFaults, insertPartialFaults } from "../../campaign/partial-faults.ts";
import { pickOne, swarmOf } from "../../campaign/planning.ts";
import { PlannedNodes } from "../../campaign/planned-nodes.ts";
import { trialFaults } from "../../campaign/trial-faults.ts";
import type { Setup } from "./setup.ts";

interface Scene {
  readonly planned: PlannedNodes;
  readonly rng: Rng;
  readonly setup: Setup;
}

type Act = (scene: Scene) => string[];

const PAUSES_MS = [0, 3, 10, 100, 500, 1000, 1600, 2500, 4000, 7000] as const;
/** A deployment of a large cluster is cut short. */
const MAX_DEPLOYED = 8;
/** Two clocks then differ by less than a fifth, which agreement assumes. */
const MAX_DRIFT_PERCENT = 8;
/** All steps of a history together stay below the five minutes by which wall clocks may differ. */
const SKEW_MS = 40_000;
/** From the same event-loop iteration to more than a removal from the view takes. */
const CLOSED_MS = [0, 1, 20, 150, 1000, 3000] as const;
/** Reopened rings have their own random stream, so that a seed has the same other faults with and without them. */
const REOPEN_STREAM = 100;

const pick = <T>(rng: Rng, all: readonly T[]): T => pickOne(all, rng);

/**
 * Whether processes start before the faults are over. With seeds, new processes that reach only each
 * other cannot know of the others, and only an arbiter keeps them from acting.
 */
function mayStart({ hasList, isOrderly, policy }: Setup): boolean {
  return hasList || isOrderly || policy === "arbiter" || policy === "all";
}

function end(
  { planned }: Scene,
  how: string,
  names: readonly string[],
  isForGood = false,
): string[] {
  for (const name of names) planned.set(name, isForGood ? "left" : "dead");
  return [`${how} ${names.join(" ")}`, ...(isForGood ? [`retire ${names.join(" ")}`] : [])];
}

function start({ planned, rng, setup }: Scene, name: string, how = rng.below(4)): string[] {
  if (how < 2 || !setup.hasDisks) planned.set(name, "live");
  if (how < 2 || !setup.hasDisks) return [`restart ${name}`];
  if (how === 2) return (planned.set(name, "live"), [`reinstall ${name}`]);
  const heir = planned.newcomer();
  planned.set(name, "left");
  planned.set(heir, "live");
  return [`replace ${name} ${heir}`];
}

function add({ planned, setup }: Scene): string[] {
  if (planned.running.length + planned.dead.length > setup.nodes) return [];
  const name = planned.newcomer();
  planned.set(name, "live");
  return [`add ${name}`];
}

/** One node a second. Other faults may strike in between. */
const deploy: Act = (scene) => {
  const { planned, rng, setup } = scene;
  const how = pick(rng, ["leave", "stop", "close", "kill"]);
  const style = rng.below(6);
  const names = rng.below(2) === 0 ? planned.live : planned.live.toReversed();
  const lines: string[] = [];
  for (const name of names.slice(0, MAX_DEPLOYED)) {
    if (!planned.live.includes(name)) continue;
    if (style < 4)
      lines.push(...end(scene, how, [name]), "run 500ms", ...start(scene, name, style));
    else if (style === 4) lines.push(...end(scene, how, [name], true), ...add(scene), "run 500ms");
    else lines.push(...add(scene), "run 500ms", ...end(scene, how, [name], true));
    lines.push("run 500ms");
    const isStruck = !setup.isOrderly && rng.below(6) === 0;
    if (isStruck) lines.push(...pick(rng, Object.values(FAULTS))(scene));
  }
  return lines;
};

const scale: Act = (scene) => {
  const { planned, rng } = scene;
  if (planned.live.length < 2) return [];
  const last = planned.one(planned.live);
  const others = planned.live.filter((name) => name !== last);
  const how = pick(rng, ["leave", "stop", "close"]);
  const isAtOnce = others.length > MAX_DEPLOYED || rng.below(2) === 0;
  const down = isAtOnce
    ? end(scene, how, others)
    : others.flatMap((name) => end(scene, how, [name]).concat("run 1000ms"));
  return [...down, "run 3000ms", ...others.flatMap((name) => start(scene, name))];
};

const role: Act = ({ planned, rng }) => {
  if (planned.live.length === 0) return [];
  const names = planned.some(planned.live, planned.live.length).join(" ");
  const back = [`run ${pick(rng, PAUSES_MS)}ms`, `role ${names} worker`];
  return [`role ${names} idle`, ...(rng.below(3) > 0 ? back : [])];
};

const weight: Act = ({ planned, rng }) => {
  if (planned.live.length === 0) return [];
  return planned.some(planned.live, 3).map((name) => `weight ${name} ${1 + rng.below(8)}`);
};

function partition({ planned, rng }: Scene): string[] {
  const { all } = planned;
  const side = planned.some(all, all.length - 1);
  const [one, other] = [side.join(" "), all.filter((name) => !side.includes(name)).join(" ")];
  return [rng.below(4) === 0 ? `cut ${one} -> ${other}` : `partition ${one} | ${other}`];
}

const coordinator: Act = ({ rng, setup }) => {
  const last = mayStart(setup) ? "restart" : "kill";
  return [`coordinator ${pick(rng, ["isolate", "isolate", "pause", "kill", last])}`];
};

/**
 * Silences the instances one after the other, so that a ring could drop one voter at a time. Then the instance that
 * was reachable throughout crashes.
 */
const stagger: Act = (scene) => {
  const { planned, rng } = scene;
  if (planned.live.length < 2) return [];
  // The oldest instance breaks ties.
  const last = planned.one(rng.below(2) === 0 ? planned.live.slice(0, 1) : planned.live);
  const others = planned.live.filter((name) => name !== last).slice(0, MAX_DEPLOYED);
  const order = rng.below(2) === 0 ? others : others.toReversed();
  const silenced = order.slice(rng.below(4) === 0 ? 1 : 0);
  const gapMs = pick(rng, [2200, 2700, 3500, 7000]);
  const aloneMs = pick(rng, [0, 3000, 6000]);
  const lines = rng.below(3) === 0 ? [`skew ${last} ${pick(rng, [SKEW_MS, -SKEW_MS])}`] : [];
  for (const [i, name] of silenced.entries()) {
    const pause = `pause ${name} for ${(silenced.length - i) * gapMs + aloneMs + 100}ms`;
    lines.push(rng.below(3) === 0 ? pause : `isolate ${name}`, `run ${gapMs}ms`);
  }
  return [...lines, `run ${aloneMs}ms`, ...end(scene, "kill", [last], rng.below(4) > 0), "repair"];
};

const usual = (name: string): Act => {
  const [fault] = trialFaults([name]);
  return ({ planned, rng }) => fault?.commands(planned, rng) ?? [];
};

const FAULTS: Readonly<Record<string, Act>> = {
  sides: partition,
  moreSides: partition,
  flap: (scene) => {
    const [cut, ms] = [partition(scene), pick(scene.rng, [200, 700, 1600, 2500])];
    const once = [...cut, `run ${ms}ms`, "repair", `run ${ms >> 1}ms`];
    return [...once, ...once, ...once];
  },
  end: (scene) => {
    const { planned, rng } = scene;
    if (planned.live.length < 2) return [];
    const names = planned.some(planned.live, rng.below(4) === 0 ? planned.live.length - 1 : 1);
    const how = pick(rng, ["kill", "kill", "kill", "leave", "stop", "close"]);
    return end(scene, how, names, rng.below(3) === 0);
  },
  restart: (scene) => {
    const { dead, running } = scene.planned;
    const from = dead.length > 0 ? dead : running;
    if (from.length === 0) return [];
    const names = scene.planned.some(from, scene.rng.below(3) === 0 ? from.length : 1);
    return names.flatMap((name) => start(scene, name));
  },
  add,
  coordinator,
  pause: ({ planned, rng }) => {
    if (planned.live.length === 0) return [];
    const names = planned.some(planned.live, 1 + (planned.live.length >> 1)).join(" ");
    return [`pause ${names} for ${100 + rng.below(12_000)}ms`];
  },
  drift: ({ planned, rng }) => {
    const fast = planned.some(planned.all, planned.all.length - 1);
    const slow = planned.all.filter((name) => !fast.includes(name));
    const percent = MAX_DRIFT_PERCENT >> rng.below(2);
    return [`drift ${fast.join(" ")} ${percent}%`, `drift ${slow.join(" ")} -${percent}%`];
  },
  disk: ({ planned, rng, setup }) => {
    const state = pick(rng, ["slow", "slow", "full", "denied", "mended"]);
    return setup.hasDisks ? [`disk ${planned.one(planned.all)} ${state}`] : [];
  },
  ...Object.fromEntries(
    "partition cut repair clog firewall loss delay slow clock"
      .split(" ")
      .map((name) => [name, usual(name)]),
  ),
};

const arbiter: Act = ({ planned, rng }) => {
  const cut = `cut ${planned.some(planned.all, planned.all.length - 1).join(" ")}`;
  const slow = `slow ${pick(rng, [100, 400, 1000, 3000])}`;
  const mended = rng.below(2) === 0 ? [`run ${pick(rng, PAUSES_MS)}ms`, "arbiter mended"] : [];
  return [`arbiter ${pick(rng, ["down", "lossy", slow, cut])}`, ...mended];
};

/** Few faults, so that the guarantees apply in full: after many crashes, little is promised. */
function staggeredPlanOf(scene: Scene): string[] {
  const { rng, setup } = scene;
  const before = rng.below(3) === 0 ? [...(FAULTS["end"] as Act)(scene), "run 2000ms"] : [];
  const lines = [...before, ...stagger(scene)];
  if (!mayStart(setup) || rng.below(3) > 0) return lines;
  return [...lines, "run 8000ms", ...pick(rng, [stagger, deploy, FAULTS["restart"] as Act])(scene)];
}

/** Replaces the instances one by one, with pauses and partitions while both releases run. */
export function upgradePlanOf(setup: Setup): string {
  const rng = new Sfc32(setup.seed);
  const planned = new PlannedNodes(setup.nodes, rng);
  const scene = { planned, rng, setup };
  const faults = [stagger, partition, FAULTS["pause"] as Act, () => ["coordinator isolate"]];
  const lines = ["upgrade"];
  for (const name of rng.below(2) === 0 ? planned.live : planned.live.toReversed()) {
    if (!planned.live.includes(name)) continue;
    const how = pick(rng, ["close", "close", "close", "kill"]);
    if (rng.below(2) === 0)
      lines.push(...add(scene), "run 2000ms", ...end(scene, how, [name], true));
    else lines.push(...end(scene, how, [name]), "run 1000ms", ...start(scene, name, 0));
    lines.push("run 2500ms");
    if (setup.isOrderly || !mayStart(setup) || rng.below(setup.nodes) > 1) continue;
    lines.push(...pick(rng, faults)(scene), `run ${pick(rng, [2500, 8000])}ms`, "repair");
  }
  return afterBootstrap(scene, lines);
}

function afterBootstrap({ planned, setup }: Scene, lines: readonly string[]): string {
  const first = `cluster ${planned.range} seed=${setup.seed}`;
  return `${[first, "run 4000ms", ...lines, "calm", "revive"].join("\n")}\n`;
}

export function planOf(setup: Setup): string {
  const { seed, nodes, isOrderly } = setup;
  const lines = basePlanOf(setup).split("\n");
  if (!isOrderly && !isStaggered(setup) && hasPartialFaults(seed))
    insertPartialFaults(lines, seed, nodes);
  if (!isStaggered(setup)) insertReopenings(lines, setup);
  return lines.join("\n");
}

/** Inserts one to three reopenings, each directly after a fault or a wait. */
function insertReopenings(lines: string[], setup: Setup): void {
  const rng = new Sfc32(setup.seed, REOPEN_STREAM);
  const planned = new PlannedNodes(setup.nodes, rng);
  for (let count = 1 + rng.below(3); count > 0; count--) {
    // After the first wait.
    const first = 2;
    const at = first + rng.below(lines.indexOf("calm") - first + 1);
    const names = planned.some(planned.all, rng.below(3) === 0 ? setup.nodes : 1).join(" ");
    const style = setup.isOrderly ? 0 : rng.below(4);
    if (style < 2) lines.splice(at, 0, `reopen ${names} ${pick(rng, CLOSED_MS)}`);
    else if (style === 2) lines.splice(at, 0, "coordinator reopen");
    else {
      // The partition heals before the leases end, while the leader still waits for its removal.
      const heal = [`run ${2000 + rng.below(2500)}ms`, "repair", "run 2000ms"];
      lines.splice(first, 0, "coordinator isolate", "coordinator reopen", ...heal);
    }
  }
}

function isStaggered({ seed, isOrderly }: Setup): boolean {
  return !isOrderly && seed % 5 < 2;
}

function basePlanOf(setup: Setup): string {
  const { seed, nodes, policy, isOrderly } = setup;
  const rng = new Sfc32(seed);
  const scene = { planned: new PlannedNodes(nodes, rng), rng, setup };
  if (isStaggered(setup)) return afterBootstrap(scene, staggeredPlanOf(scene));
  const steps = [deploy, scale, role, weight];
  const starts = new Set([deploy, scale, add, FAULTS["restart"]]);
  const swarm = [
    ...swarmOf([...steps, ...Object.values(FAULTS)], rng),
    ...([partition, coordinator, FAULTS["end"], FAULTS["restart"]] as Act[]),
  ].filter((act) => mayStart(setup) || !starts.has(act));
  if (policy === "arbiter") swarm.push(arbiter, arbiter, arbiter);
  // Some faults strike while the rings are founded.
  const firstMs = isOrderly || rng.below(8) > 0 ? 3000 : rng.below(1500);
  const lines = [`cluster ${scene.planned.range} seed=${seed}`, `run ${firstMs}ms`];
  for (let acts = isOrderly ? 2 + rng.below(2) : 4 + rng.below(7); acts > 0; acts--) {
    lines.push(...pick(rng, isOrderly ? [deploy, ...steps] : swarm)(scene));
    lines.push(`run ${isOrderly ? 2000 : pick(rng, PAUSES_MS)}ms`);
  }
  // Leases end, and others take over, before the faults do.
  if (!isOrderly && rng.below(2) === 0) lines.push("run 8000ms");
  return `${[...lines, "calm", "revive"].join("\n")}\n`;
}
