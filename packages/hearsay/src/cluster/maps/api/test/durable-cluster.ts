/** A virtual cluster with a database, for the tests of durable maps. */
import { VirtualCluster, VirtualDatabase } from "../../../../../../simulator/src/index.ts";
import type { HearsayError } from "../../../../core/kernel/index.ts";
import type { HearsayNode } from "../../../../node/node.ts";
import type { NodeOptions } from "../../../../node/options/node-options.ts";
import type { ReplicatedMap } from "../../../../gossip/maps/api/map.ts";

export class DurableCluster {
  readonly cluster: VirtualCluster;
  readonly database: VirtualDatabase;
  readonly troubles: (HearsayError & { readonly node: string })[] = [];

  constructor(seed: number) {
    this.cluster = new VirtualCluster({ seed });
    this.database = new VirtualDatabase(this.cluster);
  }

  readonly node = async (name: string, options: Options = {}): Promise<HearsayNode> => {
    const node = await this.cluster.launch({ name, database: this.database, ...options });
    node.on("trouble", ({ error }) => {
      this.troubles.push(Object.assign(error as HearsayError, { node: name }));
    });
    return node;
  };

  /** Starts a node, and waits for its durable map "m". */
  readonly replica = async (
    name: string,
    options: Options = {},
  ): Promise<ReplicatedMap<number>> => {
    const map = (await this.node(name, options)).map<number>("m", { durable: true });
    await map.ready();
    return map;
  };

  /** The replicas on the nodes a, b and c. The node a is the poller. */
  readonly three = async (options: Options = {}): Promise<Three> => {
    const maps = [];
    for (const name of ["a", "b", "c"]) maps.push(await this.replica(name, options));
    await this.cluster.sleep("3s");
    return maps as Three;
  };
}

type Options = Partial<NodeOptions>;
type Three = [ReplicatedMap<number>, ReplicatedMap<number>, ReplicatedMap<number>];

export function simulate(run: (scene: DurableCluster) => Promise<void>, seed = 1): Promise<void> {
  const scene = new DurableCluster(seed);
  return scene.cluster.run(() => run(scene));
}

export const contentsOf = (map: ReplicatedMap<number>): Record<string, number> =>
  Object.fromEntries(map);

/** The error with which a call rejects. */
export function failureOf(call: Promise<unknown>): Promise<unknown> {
  return call.then(
    () => "no error",
    (error: unknown) => error,
  );
}
