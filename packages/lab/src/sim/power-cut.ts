/**
 * A power cut of all machines, after which shared maps must have the same content as before.
 *
 *     snapshots are written ─▶ all processes end ─▶ disks are damaged ─▶ all start ─▶ the same content
 *
 * @module
 */
import type { HearsayNode } from "hearsay";
import type { VirtualCluster } from "hearsay/sim";
import { expectWithin } from "./expect-within.ts";

/** Longer than the time between two snapshots, and between two tries to read or write one. */
const WRITTEN_AFTER = "12s";
/** How long a disk denies access after the start. Several tries to read fail. */
const DENIED = "8s";

type Damage = (cluster: VirtualCluster, names: readonly string[]) => void;

/** What happens to the disks. Where the data of one machine is lost, the others have it. */
const DAMAGES: Readonly<Record<string, Damage>> = {
  none: () => {},
  /** One bit of the latest snapshot, on every machine. The snapshots before are whole. */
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
  /** What the maps of a node have, without what `touch` changes. */
  readonly contentOf: (node: HearsayNode) => string;
  /** Changes a map, so that there are two snapshots with the same content. */
  readonly touch: (node: HearsayNode) => Promise<void>;
}

/** @throws HearsayError `ERR_TIMEOUT` if a node does not get the former content back */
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
