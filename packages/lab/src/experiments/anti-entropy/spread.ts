/**
 * Writes changes at a few of many replicas, and measures the time and the cost until every replica
 * has every change.
 * @see Demers et al. 1987, sections 1.2 and 1.3
 * @module
 */
import { Sfc32 } from "hearsay/kernel";
import { NETWORK_OPTIONS, networkOf } from "../crowd/crowd-options.ts";
import { PLACE_MEASURES, PLACE_OPTIONS, placesOf } from "../crowd/places.ts";
import type { Places } from "../crowd/places.ts";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { Replicas } from "./replicas.ts";
import { STRATEGY_OPTIONS, strategyOf } from "./strategy-options.ts";

const OPTIONS = {
  n: whole(100, "nodes", { least: 2, most: 1_000_000 }),
  changes: whole(10, "keys that are written, each at a random node", { least: 1, most: 100_000 }),
  keys: whole(0, "keys that all nodes have at the start", { least: 0, most: 100_000 }),
  cycles: whole(200, "maximum number of cycles", { least: 1, most: 100_000 }),
  hosting: word(
    "rounds",
    ["rounds", "events"],
    "synchronous rounds in random order, or an independent timer on each node",
  ),
  cycleMs: whole(1000, "time between two comparisons of a node, ms", { least: 1, most: 600_000 }),
  newsFanout: whole(0, "peers to which a node sends a change immediately", {
    least: 0,
    most: 1_000_000,
  }),
  newsHops: whole(8, "how often a change is forwarded", { least: 0, most: 64 }),
  ...STRATEGY_OPTIONS,
  ...PLACE_OPTIONS,
  ...NETWORK_OPTIONS,
} satisfies Record<string, OptionSpec>;

type Parameters = ParametersOf<typeof OPTIONS>;

function replicasOf(parameters: Parameters, seed: number, places?: Places): Replicas {
  const { n, cycleMs, newsFanout, newsHops } = parameters;
  const comparison = strategyOf(parameters);
  const network = networkOf(parameters);
  return new Replicas({ n, seed, cycleMs, newsFanout, newsHops, comparison, network, places });
}

function run(parameters: Parameters, seed: number): Sample {
  const { n, changes, keys, cycles, hosting, cycleMs } = parameters;
  const rng = new Sfc32(seed, 6);
  const places = placesOf(parameters, rng);
  const replicas = replicasOf(parameters, seed, places);
  const { crowd } = replicas;
  replicas.open(hosting === "rounds");
  for (let i = 0; i < keys; i++) {
    const entry = replicas.store(0).set(`old-${i}`, "v", 1);
    for (let node = 1; node < n; node++) replicas.store(node).table.put(entry);
  }
  for (let i = 0; i < changes; i++) {
    replicas.mutate(rng.below(n), { type: "set", key: `key-${i}`, value: "v" });
  }
  const shares: number[] = [];
  const before = crowd.counts.sent;
  const look = (): number => {
    let there = 0;
    for (const node of crowd.live) there += replicas.store(node).table.size - keys;
    shares.push(there / (n * changes));
    return shares.at(-1) as number;
  };
  let cycle = 0;
  while (look() < 1 && cycle++ < cycles) {
    if (hosting === "rounds") crowd.round(cycleMs);
    else crowd.run(cycleMs);
  }
  const passed = Math.max(1, shares.length - 1);
  return {
    lastCycles: [shares.at(-1) === 1 ? shares.length - 1 : -1],
    residue: [1 - (shares.at(-1) as number)],
    sent: [(crowd.counts.sent - before) / n / passed],
    ...places?.load(passed),
    cycle: shares.map((_, index) => index),
    share: shares,
    lacking: shares.map((share) => 1 - share),
  };
}

const PUSH_AND_PULL =
  "Push spreads a change quickly at first, but the last nodes must wait until another node chooses them, which gives a straight line on the logarithmic axis. With pull, a node that lacks a change asks for it, so the last phase keeps accelerating. Push and pull together are best: compare --direction push,pull,pushPull.";
const NEAR_AND_FAR =
  "Nodes that prefer nearby peers keep their messages off the long-distance links. If they almost never choose a distant peer, changes arrive late. On a line, an exponent of about 2 keeps both the traffic and the delay low: compare --exponent 0,1,2,3.";

export const SPREAD = experiment(OPTIONS, {
  name: "spread",
  description:
    "some of many replicas are changed, and the run continues until every replica has every change",
  measures: {
    lastCycles: "cycles until all replicas have all changes; -1 for never",
    residue: "share of changes that are missing at the end, over all nodes",
    sent: "messages per node and cycle",
    ...PLACE_MEASURES,
    cycle: "cycle",
    share: "share of changes that have arrived, over all nodes",
    lacking: "share of changes that are missing, over all nodes",
  },
  lesson: PUSH_AND_PULL,
  lessonOf: ({ choice }) => (choice === "neighbours" ? undefined : NEAR_AND_FAR),
  plots: [
    { kind: "curve", title: "Spread", x: "cycle", y: "share", stays: true },
    {
      kind: "curve",
      title: "What is missing",
      x: "cycle",
      y: "lacking",
      scale: "log",
      stays: true,
    },
  ],
  check: (parameters) => {
    placesOf(parameters, new Sfc32(1, 6));
    return replicasOf({ ...parameters, n: 2 }, 1);
  },
  run,
});
