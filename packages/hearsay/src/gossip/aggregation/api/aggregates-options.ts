/**
 * The options that apply to all aggregates of a node.
 * @module
 */
import type { AveragingConfig } from "../protocol/index.ts";

/** Options that apply to all aggregates of a node. Use the same options on every node. */
export type AggregatesOptions = Partial<AveragingConfig>;

/**
 * A node's overrides of the protocol's defaults. They give a result every four seconds, with
 * quantiles. After that time, the spread of the means is about 1/100,000 of that of the values.
 */
export const AGGREGATES_DEFAULTS: AggregatesOptions = { quantiles: true, cycles: 20 };
