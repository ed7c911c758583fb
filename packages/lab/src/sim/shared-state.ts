/**
 * Workloads that search for bugs in hearsay's own maps, counters and node state.
 *
 *     mixed    values of all sizes, overwritten and deleted, with snapshots
 *     large    bursts of 7 to 60 KB values: none fits into a datagram, and few fit into one message
 *     limits   more keys than the map allows
 *     churn    processes that write a little and then exit
 *     absence  nodes are absent for longer than deletions are remembered
 *
 * No acknowledged write may be lost while a process that has the write is running. In the end, all
 * nodes must have the same values, and new nodes may become ready only when they have all values.
 * If snapshots are enabled, the values must also survive a power failure of all machines.
 * @module
 */
import type { HearsayNode, NodeOptions, ReplicatedMap } from "hearsay";
import type { Trial, VirtualCluster } from "hearsay/sim";
import { Counts } from "./counts.ts";
import { expectWithin } from "./expect-within.ts";
import { cutPower } from "./power-cut.ts";
import { WriteHistory } from "./write-history.ts";

interface Load {
  readonly name: string;
  readonly sizes: readonly number[];
  readonly keys: number;
  readonly writes: number;
  readonly maps: Exclude<NodeOptions["maps"], false | undefined>;
}

/** Each workload stresses the limit or the timer that it is named after. */
const LOADS: readonly Load[] = [
  {
    name: "mixed",
    sizes: [10, 10, 100, 1000, 7000, 60_000],
    keys: 5,
    writes: 30,
    maps: { snapshots: "data" },
  },
  { name: "large", sizes: [7000, 10_000, 20_000, 60_000], keys: 30, writes: 40, maps: {} },
  { name: "limits", sizes: [10], keys: 30, writes: 40, maps: { limits: { maxEntries: 40 } } },
  { name: "churn", sizes: [10], keys: 5, writes: 10, maps: { limits: { maxReplicas: 6 } } },
  {
    name: "absence",
    sizes: [10, 1000],
    keys: 5,
    writes: 30,
    maps: { snapshots: "data", forgetAfterMs: 10_000 },
  },
];
const CONFLICTS = ["last-writer-wins", "observed-remove"] as const;

interface Written {
  readonly write: number;
  readonly size: number;
}

/** An encoding that decodes a value in constant time, whatever its size. */
const encoding = {
  encode({ write, size }: Written): Uint8Array {
    const bytes = new Uint8Array(4 + size);
    new DataView(bytes.buffer).setUint32(0, write);
    return bytes;
  },
  decode(bytes: Uint8Array): Written {
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    return { write: view.getUint32(0), size: bytes.length - 4 };
  },
};

/** Error codes of a node that cannot accept or confirm a write now. */
const REFUSALS: ReadonlySet<unknown> = new Set(["ERR_TIMEOUT", "ERR_STATE", "ERR_QUEUE_FULL"]);
/** The fraction of writes that are deletions. */
const DELETED = 0.15;
/**
 * The time to live of the extra key that each write adds to the node's state. It is short because
 * the state holds at most eight keys.
 */
const BRIEF_MS = 100;
/** A key that is written only to trigger another snapshot. */
const TOUCHED = "touched";
const MAX_PAUSE_MS = 1000;
const NEWCOMERS = ["newcomer", "newcomer2", "newcomer3"] as const;
const COPIES = { copies: 1, timeoutMs: 5000 } as const;

/** The checks that run after the faults, in this order. */
const CHECKS = ["maps", "counters", "state", "newcomer", "powerCut"] as const;
export type SharedStateCheck = (typeof CHECKS)[number];

/**
 * Creates the trial for a seed. Consecutive seeds cycle through the workloads, and each full cycle
 * switches to the next kind of map.
 * @param chosen the checks to run
 * @default all
 */
export function sharedState(seed: number, chosen: readonly SharedStateCheck[] = CHECKS): Trial {
  const load = LOADS[seed % LOADS.length] as Load;
  const conflict = CONFLICTS[Math.floor(seed / LOADS.length) % CONFLICTS.length];
  const options = { preset: "local", maps: load.maps, state: { maxKeys: 8 } } as const;
  const mapOf = (node: HearsayNode): ReplicatedMap<Written> => {
    return node.map<Written>("shared", { encoding, ...(conflict && { conflict }) });
  };
  const contentOf = (node: HearsayNode): string => {
    const entries = [...mapOf(node).entries()].filter(([key]) => key !== TOUCHED);
    return entries
      .map(([key, { write }]) => `${key}=${write}`)
      .toSorted()
      .join(" ");
  };
  const history = new WriteHistory<HearsayNode>((node, key) => mapOf(node).get(key)?.write);
  const finished = new Set<HearsayNode>();
  const counts = new Counts();
  let isFinished = false;
  const checks: Record<SharedStateCheck, (cluster: VirtualCluster) => Promise<void>> = {
    maps: async (cluster) => {
      const areEqual = (): boolean => new Set(cluster.nodes.map(contentOf)).size === 1;
      const unequal = await expectWithin(
        cluster,
        "2m",
        "all nodes have the same map",
        areEqual,
      ).catch((error: unknown) => error);
      history.check(cluster.nodes);
      if (unequal !== undefined) throw unequal;
    },
    counters: async (cluster) => {
      const areEqual = (): boolean => counts.areEqual(cluster.nodes);
      await expectWithin(cluster, "1m", "all nodes have the same counter", areEqual);
      counts.check(cluster.nodes);
    },
    state: async (cluster) => {
      const isKnown = (): boolean => statesAreKnown(cluster.nodes, load.writes - 1);
      await expectWithin(cluster, "1m", "all nodes have the latest state of each node", isKnown);
    },
    newcomer: async (cluster) => {
      const [first] = cluster.nodes as [HearsayNode];
      const join = async (name: string): Promise<void> => {
        const newcomer = await cluster.launch({ ...options, name, seeds: [first.name] });
        await mapOf(newcomer).ready();
        const [has, all] = [mapOf(newcomer).size, mapOf(first).size];
        if (has !== all) throw new Error(`a newcomer is ready with ${has} of ${all} keys`);
      };
      // Join concurrently, because one new node could mistake another for a replica of the map.
      await Promise.all(NEWCOMERS.map(join));
    },
    powerCut: async (cluster) => {
      if (load.maps.snapshots === undefined) return;
      const touch = (node: HearsayNode): Promise<void> => {
        return mapOf(node).set(TOUCHED, { write: 0, size: 0 });
      };
      await cutPower(cluster, { contentOf, touch });
    },
  };
  return {
    options,
    program: async (node, platform) => {
      const map = mapOf(node);
      if (isFinished) return;
      const draw = (below: number): number => Math.floor(platform.random() * below);
      try {
        await map.ready();
      } catch (error) {
        // The node has left. If it is still running, the check for unfinished writes will fail.
        return expectRefusal(error);
      }
      const processId = `${node.name}.${draw(1e9)}`;
      for (let i = 0; i < load.writes; i++) {
        // Reuse a key of an earlier process of this node if this process has its last write.
        const inherited = `${node.name}/${draw(load.keys)}`;
        const isOurs = history.isUpToDate(node, inherited);
        const key = isOurs ? inherited : `${processId}/${draw(load.keys)}`;
        const isDeletion = platform.random() < DELETED;
        const write = history.begin(key, isDeletion ? "delete" : "set");
        const size = load.sizes[draw(load.sizes.length)] as number;
        writeState(node, i);
        try {
          if (isDeletion) await map.delete(key, COPIES);
          else await map.set(key, { write, size }, COPIES);
          history.acknowledged(key, write, node);
        } catch (error) {
          expectRefusal(error);
        }
        await counts.add(node);
        await platform.sleep(draw(MAX_PAUSE_MS));
      }
      finished.add(node);
    },
    always: ({ nodes }) => history.look(nodes),
    check: async (cluster) => {
      const areFinished = (): boolean => cluster.nodes.every((node) => finished.has(node));
      await expectWithin(cluster, "10m", "all nodes have finished their writes", areFinished);
      isFinished = true;
      for (const name of CHECKS) if (chosen.includes(name)) await checks[name](cluster);
    },
  };
}

function writeState({ state }: HearsayNode, write: number): void {
  try {
    state.set(`write ${write}`, true, { ttlMs: BRIEF_MS });
    state.set("writes", write);
  } catch (error) {
    expectRefusal(error);
  }
}

/** @throws the error, unless its code is in `REFUSALS` */
function expectRefusal(error: unknown): void {
  if (!REFUSALS.has((error as { code?: unknown }).code)) throw error;
}

/** Whether every node sees the last write in the state of every node. */
function statesAreKnown(nodes: readonly HearsayNode[], last: number): boolean {
  return nodes.every((node) => {
    return nodes.every((other) => node.state.of(other.name).get("writes") === last);
  });
}
