/** Gossip nodes that have the map "m" open, for tests in virtual time. */
import type { GossipNode, GossipOptions } from "../../../entry/gossip.ts";
import type { ReplicatedMap } from "../../../entry/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { VirtualClusterOptions } from "../../../../../simulator/src/programs/virtual-cluster.ts";

export interface MapNode {
  readonly name: string;
  readonly gossip: GossipNode;
  readonly map: ReplicatedMap;
  /** The codes of the node's `trouble` events. */
  readonly troubles: string[];
}

export async function launch(
  cluster: VirtualCluster,
  name: string,
  options: GossipOptions<[]> = {},
): Promise<MapNode> {
  const gossip = cluster.createGossip({ name, seeds: ["n0"], ...options });
  const troubles: string[] = [];
  gossip.on("trouble", ({ error }) => troubles.push(error.code));
  await gossip.start();
  return { name, gossip, map: gossip.map("m"), troubles };
}

/** Starts the nodes n0, n1 and so on, and waits for their maps. */
export async function form(
  cluster: VirtualCluster,
  size: number,
  options: GossipOptions<[]> = {},
): Promise<[MapNode, MapNode, ...MapNode[]]> {
  const nodes: MapNode[] = [];
  for (let i = 0; i < size; i++) nodes.push(await launch(cluster, `n${i}`, options));
  await Promise.all(nodes.map(({ map }) => map.ready()));
  return nodes as [MapNode, MapNode];
}

export async function fill(
  { map, name }: MapNode,
  keys: number,
  value: unknown = 1,
): Promise<void> {
  await Promise.all(Array.from({ length: keys }, (_, i) => map.set(`${name}/${i}`, value)));
}

export function namesOf(nodes: readonly MapNode[]): string[] {
  return nodes.map(({ name }) => name);
}

export function simulated(
  program: (cluster: VirtualCluster) => Promise<void>,
  options: VirtualClusterOptions = {},
): () => Promise<void> {
  return () => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [5, 15] }, ...options });
    return cluster.run(() => program(cluster), { within: "10h" });
  };
}
