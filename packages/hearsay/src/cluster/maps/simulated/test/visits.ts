/** A formed cluster with default options, whose requests open and close the map "m". */
import { VirtualCluster } from "../../../../../../simulator/src/programs/index.ts";
import type { HearsayError } from "../../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../../node/node.ts";
import type { NodeOptions } from "../../../../node/options/node-options.ts";

export interface Scene<Names extends readonly string[]> {
  readonly cluster: VirtualCluster;
  readonly nodes: { [K in keyof Names]: HearsayNode };
  /** The `trouble` events of all nodes, apart from failed joins, as `node: code: message`. */
  readonly reports: string[];
  readonly listen: (node: HearsayNode) => void;
}

export function scenario<const Names extends readonly string[]>(
  names: Names,
  tell: (scene: Scene<Names>) => Promise<void>,
  options: Parameters<VirtualCluster["form"]>[1] & Partial<NodeOptions> = {},
  seed = 1,
): Promise<void> {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 3] } });
  const reports: string[] = [];
  const listen = (node: HearsayNode): void =>
    void node.on("trouble", ({ error: { code, message } }) => {
      if (code !== "ERR_JOIN") reports.push(`${node.name}: ${code}: ${message}`);
    });
  return cluster.run(
    async () => {
      const nodes = await cluster.form(names, options, listen);
      await cluster.sleep("10s");
      await tell({ cluster, nodes, reports, listen });
    },
    { within: "1h" },
  );
}

/** Resolves with the size of the map, or with the code of the error if its copy is not complete. */
export async function visit(node: HearsayNode, complete = false): Promise<number | string> {
  const map = node.map("m");
  const outcome = await map.ready({ complete }).then(
    () => map.size,
    ({ code }: HearsayError) => code,
  );
  await map.close();
  return outcome;
}

/** Ends a process without any sign that the other members could see. */
export function loseHost(cluster: VirtualCluster, node: HearsayNode): Promise<void> {
  cluster.partition(
    [node],
    cluster.nodes.filter((other) => other !== node),
  );
  return cluster.kill(node);
}
