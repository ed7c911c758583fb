/**
 * Experiments with flooding over an overlay, which is the baseline for broadcast trees.
 * @module
 */
import { Flood } from "hearsay/broadcast";
import type { FloodOptions } from "hearsay/broadcast";
import { broadcastExperiment } from "../crowd/broadcast.ts";
import type { Experiment } from "../experiment.ts";
import { whole } from "../option-table.ts";
import type { OptionSpec } from "../option-table.ts";

const OPTIONS = {
  maxOrigins: whole(4096, "origins whose publications are remembered"),
} satisfies Record<
  keyof Omit<FloodOptions, "name" | "epoch" | "overlay" | "frameBytes">,
  OptionSpec
>;

const SPREAD = broadcastExperiment({
  name: "spread",
  description: "broadcasts flood the links of an overlay, one in each cycle",
  lesson:
    "Flooding reaches all nodes over the shortest paths, but every broadcast is expensive: a node receives a copy over nearly all of its links. Plumtree floods only the first broadcast.",
  options: OPTIONS,
  payloads: ["flood"],
  tenants:
    ({ maxOrigins }, overlay) =>
    ({ name }) =>
      new Flood({ name, epoch: 1, overlay, maxOrigins }),
});

export const FLOOD_EXPERIMENTS: readonly Experiment[] = [SPREAD];
