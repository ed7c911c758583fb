/**
 * Experiments with Plumtree over HyParView and other overlays.
 * @module
 */
import { Plumtree } from "hearsay/broadcast";
import { PLUMTREE_DEFAULTS, resolvePlumtreeConfig } from "hearsay/internal";
import type { PlumtreeConfig } from "hearsay/broadcast";
import { broadcastExperiment } from "../crowd/broadcast.ts";
import type { Experiment } from "../experiment.ts";
import { flag, number, valuesIn, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";

const D = PLUMTREE_DEFAULTS;

export const PLUMTREE_OPTIONS = {
  trees: word(D.trees, ["one", "each"], "one tree, as in the paper, or one for each publisher"),
  graftAfterMs: number(D.graftAfterMs, "time from announcement to graft (timeout 1), ms"),
  graftAgainMs: number(
    D.graftAgainMs,
    "time until a message is requested from the next announcer (timeout 2), ms",
  ),
  announceEveryMs: number(
    D.announceEveryMs,
    "time in which announcements to a peer are collected, ms",
  ),
  optimizeHops: whole(
    D.optimizeHops,
    "a neighbour with this many fewer hops replaces the parent; 0 for never",
  ),
  replaceParent: flag(D.replaceParent, "make all links eager when the parent is lost"),
  maxKept: whole(D.maxKept, "maximum number of payloads kept for requests"),
  maxKeptBytes: whole(D.maxKeptBytes, "the same limit in bytes"),
  maxMissing: whole(D.maxMissing, "maximum number of announced payloads that a node waits for"),
  maxOrigins: whole(D.maxOrigins, "origins whose publications are remembered"),
} satisfies Record<keyof PlumtreeConfig, OptionSpec>;

export function plumtreeConfig(parameters: ParametersOf<typeof PLUMTREE_OPTIONS>): PlumtreeConfig {
  return resolvePlumtreeConfig(valuesIn(PLUMTREE_OPTIONS, parameters));
}

const SPREAD = broadcastExperiment({
  name: "spread",
  description: "broadcasts on Plumtree's tree over an overlay, one in each cycle",
  options: PLUMTREE_OPTIONS,
  lesson:
    "The first message floods all links. A link that delivers a duplicate is pruned, and the remaining links form a tree, so each later message needs only one copy per node. The pruned links carry announcements, which repair the tree when nodes crash.",
  payloads: ["gossip"],
  eager: (tenant) => (tenant as Plumtree).eager,
  tenants: (parameters, overlay) => {
    const config = plumtreeConfig(parameters);
    return ({ name }) => new Plumtree({ name, epoch: 1, overlay, config });
  },
});

export const PLUMTREE_EXPERIMENTS: readonly Experiment[] = [SPREAD];
