/** Clusters for tests: in virtual time, or on loopback for frameworks that need sockets or timers of their own. */
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import type { NetworkOptions, WaitOptions } from "hearsay/sim";
import { SEED } from "../../../../scripts/gate.mjs";
import type { Platform } from "../node/platform.ts";
import { programNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";

/** Runs a program in a virtual cluster. */
export function inVirtualTime<T>(
  program: (cluster: VirtualCluster) => Promise<T>,
  network: NetworkOptions = { latencyMs: 1 },
  wait: WaitOptions = {},
): Promise<T> {
  const cluster = new VirtualCluster({ seed: SEED, network });
  return cluster.run(() => program(cluster), wait);
}

/** The same with three nodes that know each other. */
export function withThreeNodes(
  program: (
    nodes: readonly [HearsayNode, HearsayNode, HearsayNode],
    cluster: VirtualCluster,
  ) => Promise<void>,
): Promise<void> {
  return inVirtualTime(async (cluster) => program(await cluster.form(["a", "b", "c"]), cluster));
}

/** A virtual node with the timers of its own process, which stop when a test pauses or kills it. */
export function virtualProgram(node: HearsayNode, platform: Platform): ProgramNode {
  return { ...programNode(node), platform };
}

/** Starts a node on loopback, and adds it to `nodes`. The first of them is its seed. */
export async function startOnLoopback(name: string, nodes: HearsayNode[]): Promise<HearsayNode> {
  const seeds = nodes.slice(0, 1).map(({ address }) => address);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds });
  await node.start();
  nodes.push(node);
  return node;
}
