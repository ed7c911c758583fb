/**
 * Plans the faults of one seed, as a human-readable scenario.
 *
 *     swarm    a random half of the fault classes is disabled, so that unusual combinations occur
 *     faults   a fault, a wait, another fault …
 *     end      all faults stop; the cluster must agree within its bound, without a manual join
 *
 * @module
 */
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { MembershipPreset } from "../../../hearsay/src/gossip/swim/index.ts";
import { agreementBoundMs } from "../checkers/liveness.ts";
import { DETECTORS } from "../hosted/detectors.ts";
import { mapsWord } from "../hosted/map-kinds.ts";
import type { TopicProtocol } from "../hosted/topic-tenants.ts";

import { optionNames } from "../option-tables.ts";
import type { OptionNames } from "../option-tables.ts";
import { FAULTS } from "./faults.ts";
import { hasPartialFaults, insertPartialFaults } from "./partial-faults.ts";
import { appendFaults, checkNodeRange, pickOne, swarmOf } from "./planning.ts";
import type { Pace } from "./planning.ts";
import { RARE_FAULTS } from "./rare-faults.ts";
import { FIRST_KEY, LABEL, PlannedNodes } from "./planned-nodes.ts";

/** Options that limit what the plan of a campaign may contain. */
export interface PlanOptions {
  /** The minimum and maximum number of nodes. Most seeds use few nodes. @default [2, 64] */
  readonly nodes?: readonly [least: number, most: number];
  /** Whether the nodes use encryption keys and labels. @default in one seed of eight */
  readonly sealed?: boolean | undefined;
  /** Whether the nodes publish on topics. @default in one seed of eight */
  readonly topics?: boolean | undefined;
  /** Whether the nodes write to a shared map. @default in one seed of eight */
  readonly maps?: boolean | undefined;
  /** Whether the nodes have node state and change it. @default in one seed of eight */
  readonly state?: boolean | undefined;
  /** Whether nodes have a second failure detector. @default in one seed of eight */
  readonly detector?: boolean | undefined;
  /** Whether nodes have an aggregate. @default in one seed of eight */
  readonly aggregates?: boolean | undefined;
}

export const PLAN_OPTIONS: OptionNames<PlanOptions> = optionNames<PlanOptions>({
  nodes: "[min, max]",
  sealed: "true or false",
  topics: "true or false",
  maps: "true or false",
  state: "true or false",
  detector: "true or false",
  aggregates: "true or false",
});

export interface Plan {
  /** The scenario, without results. */
  readonly text: string;
  readonly nodes: number;
  readonly isSealed: boolean;
  /** The names of the options that enable protocols in addition to membership. */
  readonly carried: readonly string[];
  /** The names of the classes of faults that can occur. */
  readonly faults: readonly string[];
}

/** The largest number of nodes that a range of names in a scenario can contain. */
const MAX_NODES = 1024;
const PRESETS: readonly MembershipPreset[] = ["local", "local", "local", "lan"];
/**
 * Half of the seeds with topics use the same protocol as `createNode`. The other half test the
 * toolkit protocols.
 */
const TOPICS: readonly TopicProtocol[] = ["randomLinks", "pubsub", "pubsub", "hyparview"];
/**
 * One in this many seeds has encryption keys, and the same holds for each optional component and
 * each rare fault. This keeps most seeds fast, while 64 seeds are enough to cover every case.
 */
const ONE_IN = 8;
/**
 * If keys are enabled, at least one in this many faults concerns keys or labels. The many other
 * fault classes would otherwise make these faults rare.
 */
const SECRETS_ONE_IN = 3;
/**
 * Each optional component has its own random stream, so that enabling it does not change the faults
 * of a seed. The numbers are arbitrary, but changing them would change the plans of known seeds.
 */
const STREAMS = {
  parts: 8,
  maps: 8,
  conflict: 10,
  state: 9,
  detector: 16,
  aggregates: 10,
  rare: 25,
} as const;
/**
 * The faults after which a node may restart the sequence numbers of its publications. An affected
 * node is no longer chosen to publish.
 */
const RESETS_NUMBERS = /^(?:kill|restart|clock|drift|add|leave|renew|keys|label|version) /;
/** The number of keys is small, so that several nodes write the same keys. */
const MAP_KEYS = 5;
/**
 * The commands that make a wall clock jump. An affected node would write timestamps so far in the
 * future that other nodes reject them.
 */
const SETS_CLOCK = /^(?:clock) /;
/**
 * The time allowed from the end of the faults until all nodes have the same data. After packet
 * loss, a stream can stall this long: ten retransmissions, with a timeout that starts at 200 ms and
 * doubles each time, take about 200 s.
 */
const CATCH_UP_MS = 200_000;
/** The waits range from less than a probe interval to more than a suspicion timeout. */
const PACE: Pace = {
  minFaults: 4,
  maxFaults: 17,
  waitsMs: [50, 200, 500, 1000, 2000, 5000, 10_000, 30_000],
};

/** @throws HearsayError `ERR_OPTION` */
export function planOf(seed: number, options: PlanOptions = {}): Plan {
  PLAN_OPTIONS.resolve(options);
  const [min, max] = options.nodes ?? [2, 64];
  checkNodeRange([min, max], 2, MAX_NODES);
  const rng = new Sfc32(seed);
  const nodes = nodesOf(min, max, rng);
  const preset = pickOne(PRESETS, rng);
  const has = (option: boolean | undefined, from: Rng): boolean => {
    const isDrawn = from.below(ONE_IN) === 0;
    return option ?? isDrawn;
  };
  const stream = (name: keyof typeof STREAMS): Rng => new Sfc32(seed, STREAMS.parts, STREAMS[name]);
  const isSealed = has(options.sealed, rng);
  const topicsRng = new Sfc32(seed, STREAMS.parts);
  const hasTopics = has(options.topics, topicsRng);
  const protocol = pickOne(TOPICS, topicsRng);
  const topics = hasTopics ? ` topics=${protocol}` : "";
  const [mapsRng, stateRng, detectorRng] = [stream("maps"), stream("state"), stream("detector")];
  const conflict = pickOne(["observed-remove", "last-writer-wins"] as const, stream("conflict"));
  const maps = has(options.maps, mapsRng) ? ` ${mapsWord(conflict)}` : "";
  const state = has(options.state, stateRng) ? " state=on" : "";
  const detector = has(options.detector, detectorRng)
    ? ` detector=${pickOne([...DETECTORS], detectorRng)}`
    : "";
  const aggregates = has(options.aggregates, stream("aggregates")) ? " aggregates=on" : "";
  const words = { topics, maps, state, detector, aggregates };
  const parts = Object.values(words).join("");
  const planned = new PlannedNodes(nodes, rng, isSealed);
  const swarm = swarmOf(FAULTS, rng).filter(({ isOfSecrets = false }) => isSealed || !isOfSecrets);
  const rareRng = stream("rare");
  swarm.push(...RARE_FAULTS.filter(() => rareRng.below(ONE_IN) === 0));
  const secretFaults = swarm.filter((fault) => fault.isOfSecrets);
  const seeds = planned.seeds.join(",");
  const secrets = isSealed ? ` key=${FIRST_KEY} label=${LABEL}` : "";
  const lines = [
    `cluster ${planned.range} preset=${preset} seed=${seed} seeds=${seeds}${secrets}${parts}`,
  ];
  const played = new Set<string>();
  const nextFault = (): string[] => {
    const isOfSecrets = secretFaults.length > 0 && rng.below(SECRETS_ONE_IN) === 0;
    const fault = pickOne(isOfSecrets ? secretFaults : swarm, rng);
    // Choose the writers before planning the fault, because nodes that the fault adds do not exist
    // yet when the writes run.
    const writes = maps === "" ? [] : writing(planned, lines, mapsRng);
    const stateChanges = state === "" ? [] : changingState(planned, stateRng);
    const commands = fault.commands(planned, rng);
    if (commands.length > 0) played.add(fault.name);
    const published = hasTopics ? publishing(planned, lines, topicsRng) : [];
    return [...published, ...writes, ...stateChanges, ...commands];
  };
  if (swarm.length > 0) appendFaults(lines, PACE, rng, nextFault);
  lines.push(...ending(planned, preset, rng));
  // If the network stays partitioned, the connected nodes may lack the data of the isolated nodes.
  const isWhole = !lines.some((line) => line.startsWith("run until agreed among"));
  if (parts !== "" && isWhole) lines.push(`run ${CATCH_UP_MS}ms`);
  if (aggregates !== "" && isWhole) lines.push("aggregates");
  if (topics !== "" && isWhole) lines.push("topics");
  if (maps !== "" && isWhole && haveEnoughRightClocks(planned, lines)) lines.push("maps");
  if (state !== "" && isWhole) lines.push("state");
  if (detector !== "" && isWhole) lines.push("judgements");
  if (hasPartialFaults(seed)) {
    for (const name of insertPartialFaults(lines, seed, nodes)) played.add(name);
  }
  const carried = Object.entries(words).flatMap(([name, word]) => (word === "" ? [] : [name]));
  // A node with an old protocol reads no checksums, so nothing could protect plain data on its way.
  const needsChecksums = !isSealed && parts !== "" && played.has("corrupt");
  const kept = lines.filter((line) => !needsChecksums || !line.startsWith("version "));
  return { text: `${kept.join("\n")}\n`, nodes, isSealed, carried, faults: [...played] };
}

/**
 * Returns a command that publishes from a node that no fault has affected, if such a node exists.
 */
function publishing(planned: PlannedNodes, lines: readonly string[], rng: Rng): string[] {
  const unsettled = new Set(
    lines.filter((line) => RESETS_NUMBERS.test(line)).flatMap((line) => line.split(" ")),
  );
  const settled = planned.live.filter((name) => name.startsWith("n") && !unsettled.has(name));
  return settled.length === 0 ? [] : [`publish ${settled[rng.below(settled.length)]}`];
}

/** Returns a command with which some live nodes change their state. */
function changingState({ live }: PlannedNodes, rng: Rng): string[] {
  if (live.length === 0) return [];
  const writers = new Set(
    Array.from({ length: rng.below(5) }, () => live[rng.below(live.length)] as string),
  );
  return writers.size === 0 ? [] : [`tell ${[...writers].join(" ")}`];
}

/** Whether enough clocks are correct for the nodes with wrong clocks to detect their error. */
function haveEnoughRightClocks(planned: PlannedNodes, lines: readonly string[]): boolean {
  const wrong = planned.running.filter((name) => withWrongClocks(lines).has(name)).length;
  return wrong === 0 || planned.running.length - wrong >= wrong + 2;
}

function withWrongClocks(lines: readonly string[]): ReadonlySet<string> {
  return new Set(lines.filter((line) => SETS_CLOCK.test(line)).flatMap((line) => line.split(" ")));
}

/**
 * Returns up to three commands, in each of which a node with a correct clock sets or deletes a key.
 */
function writing(planned: PlannedNodes, lines: readonly string[], rng: Rng): string[] {
  const wrong = withWrongClocks(lines);
  const writers = planned.live.filter((name) => !wrong.has(name));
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
 * Plans the end of the scenario. Either all faults stop and all nodes must agree, or a partition
 * remains and the connected nodes must agree anyway. At least one seed node is kept alive, because
 * groups of nodes that never knew each other could not meet without it.
 */
function ending(planned: PlannedNodes, preset: MembershipPreset, rng: Rng): string[] {
  const lines: string[] = [];
  const [first] = planned.seeds;
  if (first !== undefined && !planned.seeds.some((seed) => planned.running.includes(seed))) {
    lines.push(`restart ${first}${planned.isEvicted(first) ? ` at ${planned.move(first)}` : ""}`);
    planned.set(first, "live");
  }
  const gone = planned.dead.length + planned.left.length;
  lines.push("calm", ...planned.putRight());
  const boundMs = Math.ceil(agreementBoundMs(planned.running.length, gone, { preset }));
  const core = planned.running.filter((name) => planned.seeds.includes(name) || rng.below(4) > 0);
  const isWhole = core.length === planned.running.length || rng.below(3) > 0;
  if (isWhole) return [...lines, `run until agreed max ${boundMs}ms`];
  const outside = planned.all.filter((name) => !core.includes(name));
  const broken = `partition ${core.join(" ")} | ${outside.join(" | ")}`;
  return [...lines, broken, `run until agreed among ${core.join(" ")} max ${boundMs}ms`];
}

/**
 * Draws a cluster size that favours small clusters: first a random power of two, then a number
 * below it.
 */
function nodesOf(min: number, max: number, rng: Rng): number {
  const bits = 33 - Math.clz32(max - min);
  const span = Math.min(max - min, (1 << rng.below(bits)) - 1);
  return min + rng.below(span + 1);
}
