/**
 * The option `--hide-secrets` of the commands that run a program.
 * @module
 */
import type { Environment } from "@hearsay/terminal";
import type { Flags } from "../configuration/option-sources.ts";
import type { OptionSpec } from "../configuration/options.ts";

export const HIDE_SECRETS_OPTIONS = [
  {
    key: "hideSecrets",
    flags: "--hide-secrets",
    variable: "HEARSAY_HIDE_SECRETS",
    description:
      "also remove tokens and the database URL from the program's environment; false in the variable removes nothing (default: remove the cluster's secret and keys)",
  },
] as const satisfies readonly OptionSpec[];

/** @throws UsageError */
export async function programEnvironment(flags: Flags, env: Environment): Promise<Environment> {
  const [{ parseOptions }, { atMostOne, ON_OFF }, { childEnvironment }] = await Promise.all([
    import("../configuration/option-sources.ts"),
    import("../configuration/rules.ts"),
    import("../configuration/child-environment.ts"),
  ]);
  const fields = { hideSecrets: atMostOne(ON_OFF) };
  return childEnvironment(env, parseOptions(fields, HIDE_SECRETS_OPTIONS, { flags, env }));
}
