/**
 * Measures the order of probes: how long it takes until a given member is probed by one particular
 * node, and by any node.
 *
 *     one prober    … b d a c │ a c b d │ …    at most 2n − 1 rounds between probes of a member
 *     all probers                              a member is probed after 1 / (1 − 1/e) periods
 *
 * @see SWIM §4.3, §3.1
 * @module
 */
import { resolveMembershipConfig } from "hearsay/internal";
import type { Experiment } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";
import { watchedCluster } from "./probe-watch.ts";

export interface OrderParameters extends ClusterParameters {
  /** The number of probe rounds of each node. */
  readonly rounds: number;
  /**
   * The number of random moments, per member, from which the time to the member's next probe is
   * measured.
   */
  readonly instants: number;
}

export const ORDER: Experiment<OrderParameters> = {
  name: "order",
  description: "the order and timing of probes in an idle cluster",
  measures: {
    gap: "rounds between two probes of the same member by the same node",
    firstMs: "time from a random moment until the next probe of a given member, ms",
    firstPeriods: "whole periods until that probe, including the current period",
  },
  defaults: { ...CLUSTER_DEFAULTS, rounds: 400, instants: 8 },
  docs: {
    ...CLUSTER_DOCS,
    rounds: "probe rounds of each node",
    instants: "random moments for each member, from which its next probe is awaited",
  },

  run(parameters, seed) {
    const { membership, rounds, instants } = parameters;
    const { probeIntervalMs } = resolveMembershipConfig(membership);
    const turns = new Map<string, number[]>();
    const lab = watchedCluster(parameters, seed, probeIntervalMs, ({ target, node, at }) => {
      const key = `${node} ${target}`;
      const times = turns.get(key) ?? [];
      if (times.length === 0) turns.set(key, times);
      times.push(at);
    });
    lab.form();
    const began = lab.world.now;
    for (const times of turns.values()) times.length = 0;
    lab.world.run(rounds * probeIntervalMs);
    const gap: number[] = [];
    const atTarget = new Map<string, number[]>();
    for (const [key, times] of turns) {
      const target = key.slice(key.indexOf(" ") + 1);
      atTarget.set(target, [...(atTarget.get(target) ?? []), ...times]);
      for (const [index, at] of times.entries()) {
        if (index > 0) gap.push(Math.round((at - (times[index - 1] as number)) / probeIntervalMs));
      }
    }
    const firstMs = [...atTarget.values()].flatMap((times) => {
      const sorted = Float64Array.from(times).sort();
      // Draw moments only up to the last probe, because the next probe after it is unknown.
      const span = (sorted.at(-1) ?? began) - began;
      return Array.from({ length: instants }, () => {
        const instant = began + lab.rng.unit() * span;
        return (sorted.find((at) => at >= instant) as number) - instant;
      });
    });
    return { gap, firstMs, firstPeriods: firstMs.map((ms) => Math.ceil(ms / probeIntervalMs)) };
  },
};
