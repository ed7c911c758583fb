/**
 * Deletes a key while a node with an old copy is unreachable, and measures whether the deleted
 * value reappears when that node returns.
 *
 *     set ─ all nodes have the key ─ one node is cut off ─ delete ─ awayCycles
 *         ─ the node returns ─ settleCycles ─ count the nodes that have the key
 *
 * @see Demers et al. 1987, section 2
 * @module
 */
import type { PeerId } from "hearsay/kernel";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { flag, whole } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { Replicas } from "./replicas.ts";
import { STRATEGY_OPTIONS, strategyOf } from "./strategy-options.ts";

const OPTIONS = {
  n: whole(30, "nodes", { least: 3, most: 100_000 }),
  activeCycles: whole(30, "cycles in which all nodes remember a deletion", { least: 1, most: 1e6 }),
  dormantCycles: whole(60, "further cycles in which its retention sites remember it", {
    least: 0,
    most: 1e6,
  }),
  retentionSites: whole(4, "number of retention sites", { least: 0, most: 16 }),
  awayCycles: whole(50, "cycles in which the node with the old copy is away", {
    least: 0,
    most: 1e6,
  }),
  settleCycles: whole(25, "cycles after its return", { least: 1, most: 1e6 }),
  reinstate: flag(false, "write the key again before the old copy returns"),
  cycleMs: whole(1000, "length of a cycle, ms", { least: 1, most: 600_000 }),
  newsFanout: whole(0, "peers to which a node sends a change immediately", {
    least: 0,
    most: 1_000_000,
  }),
  ...STRATEGY_OPTIONS,
} satisfies Record<string, OptionSpec>;

type Parameters = ParametersOf<typeof OPTIONS>;

const KEY = "k";
/**
 * The number of cycles allowed for the value to reach all nodes. It is about twice what push-pull
 * needs for 1,000 nodes.
 */
const FIRST_CYCLES = 20;
const AWAY = 0 as PeerId;

function replicasOf(parameters: Parameters, seed: number): Replicas {
  const { n, cycleMs, newsFanout, retentionSites, activeCycles, dormantCycles } = parameters;
  return new Replicas({
    n,
    seed,
    cycleMs,
    newsFanout,
    newsHops: 8,
    comparison: strategyOf(parameters),
    store: {
      retentionSites,
      activeMs: activeCycles * cycleMs,
      dormantMs: dormantCycles * cycleMs,
    },
  });
}

function run(parameters: Parameters, seed: number): Sample {
  const { cycleMs, awayCycles, settleCycles, reinstate } = parameters;
  const replicas = replicasOf(parameters, seed);
  const rounds = (count: number): void => {
    for (let i = 0; i < count; i++) replicas.crowd.round(cycleMs);
  };
  replicas.open(true);
  replicas.mutate(1, { type: "set", key: KEY, value: "old" });
  rounds(FIRST_CYCLES);
  const had = replicas.having(KEY);
  replicas.away.add(AWAY);
  replicas.mutate(1, { type: "delete", key: KEY });
  const late = reinstate ? Math.floor(awayCycles / 2) : awayCycles;
  rounds(late);
  const remembered = replicas.having(KEY, "old");
  if (reinstate) {
    replicas.mutate(2, { type: "set", key: KEY, value: "new" });
    rounds(awayCycles - late);
  }
  const certificates = (kind: "active" | "dormant"): number =>
    replicas.crowd.live.filter((node) => replicas.store(node).certificates[kind] > 0).length;
  const dormant = certificates("dormant");
  replicas.away.delete(AWAY);
  rounds(settleCycles);
  return {
    had: [had],
    hidden: [remembered],
    dormant: [dormant],
    back: [replicas.having(KEY, "old")],
    reinstated: [replicas.having(KEY, "new")],
    active: [certificates("active")],
  };
}

export const CERTIFICATES = experiment(OPTIONS, {
  name: "certificates",
  description: "a key is deleted while one node is away with an old copy, and then returns",
  measures: {
    had: "nodes with the key before the deletion",
    hidden: "nodes with the key while the node with the old copy is away",
    dormant: "nodes with a dormant certificate when that node returns",
    back: "nodes with the old copy at the end",
    reinstated: "nodes with the value that was written after the deletion",
    active: "nodes with an active certificate at the end",
  },
  check: (parameters) => replicasOf({ ...parameters, n: 3 }, 1),
  run,
});
