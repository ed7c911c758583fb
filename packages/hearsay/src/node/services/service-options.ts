/**
 * Rules for the options of arbiters and providers that use a service.
 * @module
 */
import { checkNames, optionError } from "../../kernel/index.ts";

/** Characters in the option `cluster` of an arbiter. With a name, they must fit into an entry of PostgreSQL's index. */
const MAX_CLUSTER_LENGTH = 128;

/**
 * @param known has a property for each option that exists
 * @throws HearsayError `ERR_OPTION`
 */
export function checkServiceOptions(
  options: { readonly cluster?: string | undefined },
  known: object,
): void {
  if (typeof options !== "object" || options === null) {
    throw optionError("options", "an object", options);
  }
  checkNames(options, known);
  const { cluster = "" } = options;
  if (typeof cluster !== "string" || cluster.length > MAX_CLUSTER_LENGTH) {
    throw optionError("cluster", `a text of at most ${MAX_CLUSTER_LENGTH} characters`, cluster);
  }
}
