/**
 * The options that apply to all aggregates of a node.
 * @module
 */
import type { AveragingConfig } from "../protocol/index.ts";

/** Options that apply to all aggregates of a node. Use the same options on every node. */
export type AggregatesOptions = Partial<AveragingConfig>;

/**
 * The options with which a node overrides the protocol's defaults. They produce a result with
 * quantiles every four seconds. After four seconds, the spread of the nodes' means is about
 * 1/100,000 of the spread of the values.
 */
export const AGGREGATES_DEFAULTS: AggregatesOptions = { quantiles: true, cycles: 20 };
