/**
 * Measures the time from a node's join until all members know the node and the node knows all
 * members.
 * @module
 */
import type { Experiment } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";

export interface JoinParameters extends ClusterParameters {
  /** The number of nodes that join, one after another. */
  readonly joins: number;
  readonly maxMs: number;
}

export const JOIN: Experiment<JoinParameters> = {
  name: "join",
  description: "all nodes of a cluster start at the same time; then more join, one after another",
  measures: {
    formedMs: "time until all nodes that started together see each other, without packet loss, ms",
    joinMs: "time from a node's join until it and all others see each other, ms",
    unknown: "members that did not know the new node when the run ended",
  },
  defaults: { ...CLUSTER_DEFAULTS, joins: 10, maxMs: 120_000 },
  docs: {
    ...CLUSTER_DOCS,
    joins: "nodes that join afterwards, one after the other",
    maxMs: "timeout for each event, ms",
  },

  run(parameters, seed) {
    const lab = new LabCluster({ ...parameters, seed });
    lab.form();
    return { formedMs: [lab.formedMs], ...joinMembers(lab, parameters) };
  },
};

export function joinMembers(
  lab: LabCluster,
  { joins, maxMs }: Pick<JoinParameters, "joins" | "maxMs">,
): { joinMs: number[]; unknown: number[] } {
  const { cluster, world, rng } = lab;
  const joinMs: number[] = [];
  const unknown: number[] = [];
  for (let i = 0; i < joins; i++) {
    const { live } = cluster;
    const name = `late${i}`;
    const missing = new Set(live);
    lab.listen(({ node, about, event }) => {
      if (about === name && event.type === "join") missing.delete(node);
    });
    const began = world.now;
    cluster.add(name);
    cluster.join(name, [live[rng.below(live.length)] as string]);
    const isKnown = (): boolean => missing.size === 0 && lab.view(name).size >= live.length;
    if (world.runUntil(isKnown, maxMs)) joinMs.push(world.now - began);
    unknown.push(missing.size);
    lab.listen(undefined);
    world.run(1000 + rng.unit() * 1000);
  }
  return { joinMs, unknown };
}
