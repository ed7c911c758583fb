/**
 * Measures how often a probe fails because of packet loss alone, when all nodes are healthy.
 *
 *     a round fails:  ping or ack lost   and   each of k relays loses one of its four packets
 *                     1 − q²                   (1 − q⁴)^k                         q = 1 − loss
 *
 * A round counts only if the prober considered the target alive throughout. A suspect cannot be
 * suspected again, and a suspicion that was learned from other nodes is not the prober's own
 * verdict.
 * @see SWIM §3.1, expected rate of false positives
 * @module
 */
import { resolveMembershipConfig } from "hearsay/internal";
import type { MembershipOptions } from "hearsay/membership";
import type { MemberView } from "hearsay";
import type { Cluster } from "hearsay/sim";
import type { Experiment } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";
import { watchedCluster } from "./probe-watch.ts";

export interface VerdictParameters extends ClusterParameters {
  /** The number of probe rounds of each node. */
  readonly rounds: number;
}

interface Round {
  readonly target: string;
  readonly at: number;
  readonly incarnation: number;
  verdict: boolean;
  spoilt: boolean;
}

/**
 * With these options, a suspicion outlasts every refutation and updates are rare, so most rounds
 * begin with a target that is considered alive. 64 is the maximum of `suspicionMult`, and 4 is
 * memberlist's default for `retransmitMult`.
 */
const LONG_SUSPICION: MembershipOptions = { suspicionMult: 64, retransmitMult: 4 };

export const VERDICTS: Experiment<VerdictParameters> = {
  name: "verdicts",
  description: "packets are lost at random, and all nodes are healthy",
  measures: {
    failed: "1 for each probe that ended with a suspicion, else 0",
  },
  defaults: {
    ...CLUSTER_DEFAULTS,
    n: 32,
    loss: 0.1,
    latencyMs: [1, 1],
    rounds: 400,
    membership: LONG_SUSPICION,
  },
  docs: {
    ...CLUSTER_DOCS,
    rounds: "probe rounds of each node",
  },

  run(parameters, seed) {
    const { probeIntervalMs } = resolveMembershipConfig(parameters.membership);
    const failed: number[] = [];
    /** The current round of each prober. */
    const open = new Map<string, Round>();
    const lab = watchedCluster(
      parameters,
      seed,
      probeIntervalMs,
      ({ node, target, at }, { cluster }) => {
        const { state, incarnation } = memberOf(cluster, node, target);
        const previous = open.get(node);
        // A verdict about an earlier incarnation does not count.
        const isWhole =
          previous !== undefined &&
          !previous.spoilt &&
          memberOf(cluster, node, previous.target).incarnation === previous.incarnation;
        if (isWhole) failed.push(previous.verdict ? 1 : 0);
        open.set(node, { target, at, incarnation, verdict: false, spoilt: state !== "alive" });
      },
    );
    lab.form();
    lab.listen(({ node, about, event }) => {
      const round = open.get(node);
      if (round === undefined || round.target !== about || event.type === "alive") return;
      const { reason } = event;
      if (reason.type === "probeFailed" && reason.startedAt === round.at) round.verdict = true;
      else round.spoilt = true;
    });
    failed.length = 0;
    lab.world.run(parameters.rounds * probeIntervalMs);
    return { failed };
  },
};

function memberOf(cluster: Cluster, node: string, name: string): MemberView {
  const member = cluster.membership(node).member(name);
  if (member === undefined) throw new Error(`BUG: ${node} probes ${name}, whom it does not know`);
  return member;
}
