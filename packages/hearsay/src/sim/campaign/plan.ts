/**
 * Plans the faults of one seed, as a scenario that a person can read.
 *
 *     swarm    half of all classes of faults are off, at random, so that unusual mixtures happen
 *     acts     a fault, some time, another fault …
 *     end      all faults stop; the cluster must agree within its bound, without a manual join
 *
 * @see Groce and others 2012, Swarm testing
 * @module
 */
import { optionError, Sfc32 } from "../../kernel/index.ts";
import type { Rng } from "../../kernel/index.ts";
import type { MembershipPreset } from "../../membership/index.ts";
import { agreementBoundMs } from "../checkers/liveness.ts";
import { DETECTORS } from "../carried/detectors.ts";
import { mapsWord } from "../carried/map-kinds.ts";
import type { Fault } from "./fault.ts";
import { FAULTS } from "./faults.ts";
import { RARE_FAULTS } from "./rare-faults.ts";
import { FIRST_KEY, LABEL, Stage } from "./stage.ts";

/** What the plan of a campaign may contain. */
export interface PlanOptions {
  /** Least and most nodes; most seeds have few. @default [2, 64] */
  readonly nodes?: readonly [least: number, most: number];
  /** Whether there are keys and labels. @default in one seed of eight */
  readonly sealed?: boolean | undefined;
  /** Whether nodes have topics, and publish. @default in one seed of eight */
  readonly topics?: boolean | undefined;
  /** Whether nodes share a map, and write to it. @default in one seed of eight */
  readonly maps?: boolean | undefined;
  /** Whether nodes have state, and change it. @default in one seed of eight */
  readonly state?: boolean | undefined;
  /** Whether nodes have a second failure detector. @default in one seed of eight */
  readonly detector?: boolean | undefined;
  /** Whether nodes have an aggregate. @default in one seed of eight */
  readonly aggregates?: boolean | undefined;
}

export interface Plan {
  /** The scenario, without results. */
  readonly text: string;
  readonly nodes: number;
  readonly isSealed: boolean;
  /** Names of the options for what nodes have beside membership. */
  readonly carried: readonly string[];
  /** Names of the classes of faults that can happen. */
  readonly faults: readonly string[];
}

const MAX_NODES = 1024;
const PRESETS: readonly MembershipPreset[] = ["local", "local", "local", "lan"];
/** One seed of so many has keys and labels. */
const SEALED_OF = 8;
/**
 * With keys, at least one fault of so many is about them, because there are many other classes.
 */
const SECRETS_OF = 3;
/** One seed of so many has topics. */
const TOPICS_OF = 8;
/**
 * Faults after which a node can number its publications from the beginning again. It then publishes
 * nothing more.
 */
const UNSETTLES = /^(?:kill|restart|clock|drift|add|leave|renew|keys|label|version) /;
/** One seed of so many has a map. */
const MAPS_OF = 8;
/** One of so many maps keeps both values of concurrent writes. */
const KEPT_OF = 2;
/** One seed of so many has state. */
const STATE_OF = 8;
/** One seed of so many has an aggregate. */
const AGGREGATES_OF = 8;
/** One seed of so many has each of the rare faults. */
const RARE_OF = 8;
/** Few keys, so that several nodes write the same ones. */
const MAP_KEYS = 5;
/**
 * Jumps of a clock before its node knows others. Such a node writes with times so far in the future
 * that others refuse them.
 */
const MISDATES = /^(?:clock) /;
/** One seed of so many has detectors beside SWIM. */
const DETECTORS_OF = 8;
/**
 * Time from the end of the faults until all nodes have the same data. After packet loss, a stream
 * can stall this long.
 */
const TOPICS_MS = 200_000;
const LEAST_ACTS = 4;
const MORE_ACTS = 14;
/** Time that passes after a fault. */
const PAUSES_MS = [50, 200, 500, 1000, 2000, 5000, 10_000, 30_000] as const;

/** @throws HearsayError `ERR_OPTION` */
export function planOf(seed: number, options: PlanOptions = {}): Plan {
  const [least, most] = options.nodes ?? [2, 64];
  if (!(Number.isInteger(least) && Number.isInteger(most) && 2 <= least && least <= most)) {
    throw optionError("nodes", "two whole numbers of 2 or more, the lesser first", [least, most]);
  }
  if (most > MAX_NODES) throw optionError("nodes", `at most ${MAX_NODES}`, most);
  const rng = new Sfc32(seed);
  const nodes = nodesOf(least, most, rng);
  const preset = PRESETS[rng.below(PRESETS.length)] as MembershipPreset;
  const isDrawn = rng.below(SEALED_OF) === 0;
  const isSealed = options.sealed ?? isDrawn;
  // A random source of its own, so that a seed has the same faults with topics and without.
  const topicsRng = new Sfc32(seed, TOPICS_OF);
  const isTopical = topicsRng.below(TOPICS_OF) === 0;
  const overlay = topicsRng.below(2) === 0 ? "randomLinks" : "hyparview";
  const topics = (options.topics ?? isTopical) ? ` topics=${overlay}` : "";
  const mapsRng = new Sfc32(seed, TOPICS_OF, MAPS_OF);
  const isShared = mapsRng.below(MAPS_OF) === 0;
  const isKept = new Sfc32(seed, TOPICS_OF, MAPS_OF + KEPT_OF).below(KEPT_OF) === 0;
  const conflict = isKept ? "observed-remove" : "last-writer-wins";
  const maps = (options.maps ?? isShared) ? ` ${mapsWord(conflict)}` : "";
  const stateRng = new Sfc32(seed, TOPICS_OF, STATE_OF + 1);
  const isTold = stateRng.below(STATE_OF) === 0;
  const state = (options.state ?? isTold) ? " state=on" : "";
  const detectorRng = new Sfc32(seed, TOPICS_OF, MAPS_OF + DETECTORS_OF);
  const isDoubted = detectorRng.below(DETECTORS_OF) === 0;
  const isBy = [...DETECTORS][detectorRng.below(DETECTORS.size)] as string;
  const detector = (options.detector ?? isDoubted) ? ` detector=${isBy}` : "";
  const isAggregated = new Sfc32(seed, TOPICS_OF, AGGREGATES_OF + 2).below(AGGREGATES_OF) === 0;
  const aggregates = (options.aggregates ?? isAggregated) ? " aggregates=on" : "";
  const words = { topics, maps, state, detector, aggregates };
  const parts = Object.values(words).join("");
  const stage = new Stage(nodes, rng, isSealed);
  const swarm = FAULTS.filter(({ isOfSecrets = false }) => {
    return rng.below(2) === 0 && (isSealed || !isOfSecrets);
  });
  const rareRng = new Sfc32(seed, TOPICS_OF, RARE_OF + 17);
  swarm.push(...RARE_FAULTS.filter(() => rareRng.below(RARE_OF) === 0));
  const secretly = swarm.filter((fault) => fault.isOfSecrets);
  const seeds = stage.seeds.join(",");
  const secrets = isSealed ? ` key=${FIRST_KEY} label=${LABEL}` : "";
  const lines = [
    `cluster ${stage.range} preset=${preset} seed=${seed} seeds=${seeds}${secrets}${parts}`,
  ];
  const played = new Set<string>();
  const acts = swarm.length === 0 ? 0 : LEAST_ACTS + rng.below(MORE_ACTS);
  for (let act = 0; act < acts; act++) {
    const isOfSecrets = secretly.length > 0 && rng.below(SECRETS_OF) === 0;
    const choice = isOfSecrets ? secretly : swarm;
    const fault = choice[rng.below(choice.length)] as Fault;
    // Before the fault is planned: nodes that it adds do not exist yet.
    const writes = maps === "" ? [] : writing(stage, lines, mapsRng);
    const told = state === "" ? [] : telling(stage, stateRng);
    const commands = fault.commands(stage, rng);
    if (commands.length > 0) played.add(fault.name);
    if (topics !== "") lines.push(...publishing(stage, lines, topicsRng));
    lines.push(...writes);
    lines.push(...told);
    lines.push(...commands, `run ${PAUSES_MS[rng.below(PAUSES_MS.length)]}ms`);
  }
  lines.push(...finale(stage, preset, rng));
  // If one part stays broken, the connected part may lack its data.
  const isWhole = !lines.some((line) => line.startsWith("run until agreed among"));
  if (parts !== "" && isWhole) lines.push(`run ${TOPICS_MS}ms`);
  if (aggregates !== "" && isWhole) lines.push("aggregates");
  if (topics !== "" && isWhole) lines.push("topics");
  if (maps !== "" && isWhole && canTellTime(stage, lines)) lines.push("maps");
  if (state !== "" && isWhole) lines.push("state");
  if (detector !== "" && isWhole) lines.push("judgements");
  const carried = Object.entries(words).flatMap(([name, word]) => (word === "" ? [] : [name]));
  return { text: `${lines.join("\n")}\n`, nodes, isSealed, carried, faults: [...played] };
}

/** A node that no fault has affected publishes something, if there is one. */
function publishing(stage: Stage, lines: readonly string[], rng: Rng): string[] {
  const unsettled = new Set(
    lines.filter((line) => UNSETTLES.test(line)).flatMap((line) => line.split(" ")),
  );
  const settled = stage.live.filter((name) => name.startsWith("n") && !unsettled.has(name));
  return settled.length === 0 ? [] : [`publish ${settled[rng.below(settled.length)]}`];
}

/** Some live nodes change their state. */
function telling({ live }: Stage, rng: Rng): string[] {
  if (live.length === 0) return [];
  const tellers = new Set(
    Array.from({ length: rng.below(5) }, () => live[rng.below(live.length)] as string),
  );
  return tellers.size === 0 ? [] : [`tell ${[...tellers].join(" ")}`];
}

/** Whether enough clocks are right for the other nodes to notice that theirs are wrong. */
function canTellTime(stage: Stage, lines: readonly string[]): boolean {
  const wrong = stage.running.filter((name) => misdated(lines).has(name)).length;
  return wrong === 0 || stage.running.length - wrong >= wrong + 2;
}

function misdated(lines: readonly string[]): ReadonlySet<string> {
  return new Set(lines.filter((line) => MISDATES.test(line)).flatMap((line) => line.split(" ")));
}

/** A node with a correct clock sets one or two keys, or deletes one. */
function writing(stage: Stage, lines: readonly string[], rng: Rng): string[] {
  const wrong = misdated(lines);
  const writers = stage.live.filter((name) => !wrong.has(name));
  const count = rng.below(4);
  if (writers.length === 0) return [];
  return Array.from({ length: count }, () => {
    const [writer, key] = [writers[rng.below(writers.length)], `k${rng.below(MAP_KEYS)}`];
    return rng.below(3) === 0
      ? `delete ${writer} ${key}`
      : `set ${writer} ${key}=${rng.below(1000)}`;
  });
}

/**
 * All faults stop and all nodes agree, or some faults go on and a connected part agrees all the
 * same. One seed node always lives, because parts that never knew of each other could not meet
 * without it.
 */
function finale(stage: Stage, preset: MembershipPreset, rng: Rng): string[] {
  const lines: string[] = [];
  const [first] = stage.seeds;
  if (first !== undefined && !stage.seeds.some((seed) => stage.running.includes(seed))) {
    lines.push(`restart ${first}${stage.isEvicted(first) ? ` at ${stage.move(first)}` : ""}`);
    stage.set(first, "live");
  }
  const gone = stage.dead.length + stage.left.length;
  lines.push("calm", ...stage.putRight());
  const boundMs = Math.ceil(agreementBoundMs(stage.running.length, gone, { preset }));
  const core = stage.running.filter((name) => stage.seeds.includes(name) || rng.below(4) > 0);
  const isWhole = core.length === stage.running.length || rng.below(3) > 0;
  if (isWhole) return [...lines, `run until agreed max ${boundMs}ms`];
  const outside = stage.all.filter((name) => !core.includes(name));
  const broken = `partition ${core.join(" ")} | ${outside.join(" | ")}`;
  return [...lines, broken, `run until agreed among ${core.join(" ")} max ${boundMs}ms`];
}

/** Small clusters more often than large ones: a power of two at random, then a number below it. */
function nodesOf(least: number, most: number, rng: Rng): number {
  const bits = 33 - Math.clz32(most - least);
  const span = Math.min(most - least, (1 << rng.below(bits)) - 1);
  return least + rng.below(span + 1);
}
