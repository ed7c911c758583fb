/**
 * The option that all arbiters have.
 * @module
 */
import { option } from "../../../core/kernel/index.ts";
import type { OptionRow } from "../../../core/kernel/index.ts";

/**
 * The number of characters in the option `cluster` of an arbiter. A longer value is refused,
 * because it must fit into a PostgreSQL index entry together with a name.
 */
const MAX_CLUSTER_LENGTH = 128;

export const CLUSTER_OPTION: OptionRow<string> = option.rule(
  `a string of at most ${MAX_CLUSTER_LENGTH} characters`,
  (value) => typeof value === "string" && value.length <= MAX_CLUSTER_LENGTH,
  "",
);
