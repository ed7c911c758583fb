/**
 * The environment of the programs that hearsay starts for a user: event handlers, and the programs
 * of `single`, `lock` and `handle`.
 *
 * The hidden variables come from the tables of options, so an option that is marked `secret` is
 * hidden without a change here.
 * @module
 */
import type { Environment } from "@hearsay/terminal";
import { AGENT_OPTIONS } from "./agent-options.ts";
import { CLIENT_OPTIONS } from "./options.ts";
import type { OptionSpec } from "./options.ts";

const OPTIONS: readonly OptionSpec[] = [...AGENT_OPTIONS, ...CLIENT_OPTIONS];

/**
 * The commands accept `SERF_RPC_AUTH` as a token. Scripts that start Serf's agent often keep the
 * cluster key in the other two variables.
 */
const SERF_VARIABLES = ["SERF_RPC_AUTH", "SERF_ENCRYPT", "SERF_ENCRYPT_KEY"];

const CLUSTER_SECRETS = new Set(["HEARSAY_SECRET", "HEARSAY_ENCRYPT"]);

const ALL_SECRETS = new Set([
  ...OPTIONS.flatMap(({ secret, variable }) => (secret && variable ? [variable] : [])),
  ...SERF_VARIABLES,
]);

/**
 * Returns `env` without the cluster's secret and keys. With `hideSecrets: true`, all other
 * credentials are removed too, and with `false` none. Variables that only name a file are kept.
 */
export function childEnvironment(
  env: Environment,
  { hideSecrets }: { readonly hideSecrets: boolean | undefined },
): Environment {
  if (hideSecrets === false) return env;
  const hidden = hideSecrets === true ? ALL_SECRETS : CLUSTER_SECRETS;
  // Windows ignores the case of variable names. `HEARSAY_SECRET=false` is a setting, not a secret.
  return Object.fromEntries(
    Object.entries(env).filter(
      ([name, value]) => value === "false" || !hidden.has(name.toUpperCase()),
    ),
  );
}
