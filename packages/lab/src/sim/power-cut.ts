/**
 * Simulates a power failure of all machines, after which the shared maps must have the same content
 * as before.
 *
 *     snapshots are written ─▶ all processes are killed ─▶ disks are damaged
 *       ─▶ all processes restart ─▶ the content is compared
 *
 * @module
 */
import type { HearsayNode } from "hearsay";
import type { VirtualCluster } from "hearsay/sim";
import { expectWithin } from "./expect-within.ts";

/**
 * The time to wait for snapshots to be written. It is longer than the interval between snapshots,
 * and longer than the interval between attempts to read or write a snapshot.
 */
const WRITTEN_AFTER = "12s";
/**
 * How long a disk denies access after the restart. It is long enough for several read attempts to
 * fail.
 */
const DENIED = "8s";

type Damage = (cluster: VirtualCluster, names: readonly string[]) => void;

/**
 * The ways in which the disks can be damaged. If one machine loses its data, the other machines
 * still have it.
 */
const DAMAGES: Readonly<Record<string, Damage>> = {
  none: () => {},
  /** Flips one bit of the latest snapshot on every machine. The earlier snapshots stay intact. */
  bits: (cluster, names) => {
    for (const name of names) {
      const disk = cluster.disk(name);
      for (const file of disk.files) if (!file.startsWith("previous/")) disk.damage(file);
    }
  },
  denied: (cluster, names) => {
    for (const name of names) {
      const disk = cluster.disk(name);
      disk.isDenied = true;
      cluster.setTimeout(() => disk.mend(), DENIED);
    }
  },
  undone: (cluster, [first = ""]) => cluster.disk(first).undo(),
  emptied: (cluster, [first = ""]) => cluster.disk(first).replace(),
  copied: (cluster, [first = "", second = first]) => {
    cluster.disk(first).replace(cluster.disk(second).copy());
  },
};

interface PowerCut {
  /** Returns the content of a node's maps, excluding whatever `touch` changes. */
  readonly contentOf: (node: HearsayNode) => string;
  /** Changes a map without affecting `contentOf`, so that two snapshots have the same content. */
  readonly touch: (node: HearsayNode) => Promise<void>;
}

/** @throws Error if a node does not recover the former content in time */
export async function cutPower(
  cluster: VirtualCluster,
  { contentOf, touch }: PowerCut,
): Promise<void> {
  await cluster.sleep(WRITTEN_AFTER);
  const names = cluster.nodes.map(({ name }) => name);
  const [first] = cluster.nodes as [HearsayNode];
  const before = contentOf(first);
  await touch(first);
  await cluster.sleep(WRITTEN_AFTER);
  for (const name of names) await cluster.kill(name);
  const kinds = Object.keys(DAMAGES);
  const damage = kinds[Math.floor(cluster.random() * kinds.length)] as string;
  DAMAGES[damage]?.(cluster, names);
  await Promise.all(names.map((name) => cluster.restart(name)));
  const isAsBefore = (): boolean => cluster.nodes.every((node) => contentOf(node) === before);
  await expectWithin(
    cluster,
    "1m",
    "all nodes have the map from before the power failure",
    isAsBefore,
  );
}
