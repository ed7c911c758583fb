/**
 * Lets nodes join one after another on a lossy network, and counts the members that each node sees.
 * @see SWIM §5.3, figure 4
 * @module
 */
import type { Experiment } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";

export interface GroupParameters extends ClusterParameters {
  readonly joinEverySeconds: number;
  /** The number of seconds from the start of the first node until the members are counted. */
  readonly seconds: number;
}

export const GROUP: Experiment<GroupParameters> = {
  name: "group",
  description: "processes join one after another, on a network with packet loss",
  measures: {
    size: "members that a node sees at the end, itself included; one value for each node",
  },
  defaults: { ...CLUSTER_DEFAULTS, n: 17, loss: 0.1, joinEverySeconds: 5, seconds: 175 },
  docs: {
    ...CLUSTER_DOCS,
    joinEverySeconds: "time between two joins, seconds",
    seconds: "time from the first start to the count, seconds",
  },

  run(parameters, seed) {
    const { n, loss, joinEverySeconds, seconds } = parameters;
    const lab = new LabCluster({ ...parameters, seed });
    const { cluster, world } = lab;
    world.network.setLoss(loss);
    const names = Array.from({ length: n }, (_, i) => `n${i}`);
    for (const [index, name] of names.entries()) {
      cluster.add(name);
      if (index > 0) cluster.join(name, ["n0"]);
      world.run(joinEverySeconds * 1000);
    }
    world.run(Math.max(0, seconds * 1000 - world.now));
    return { size: names.map((name) => lab.view(name).size + 1) };
  },
};
