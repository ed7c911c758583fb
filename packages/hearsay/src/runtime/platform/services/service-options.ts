/**
 * The option that all arbiters have.
 * @module
 */
import { option } from "../../../core/kernel/index.ts";
import type { OptionRow } from "../../../core/kernel/index.ts";

/** Characters in the option `cluster` of an arbiter. With a name, they must fit into an entry of PostgreSQL's index. */
const MAX_CLUSTER_LENGTH = 128;

export const CLUSTER_OPTION: OptionRow<string> = option.rule(
  `a string of at most ${MAX_CLUSTER_LENGTH} characters`,
  (value) => typeof value === "string" && value.length <= MAX_CLUSTER_LENGTH,
  "",
);
