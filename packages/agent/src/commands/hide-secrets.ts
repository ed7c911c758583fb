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
    description: "remove hearsay's secrets, keys and tokens from the environment of the program",
  },
] as const satisfies readonly OptionSpec[];

/** @throws UsageError */
export async function programEnvironment(flags: Flags, env: Environment): Promise<Environment> {
  const [{ parseOptions }, { one, ON_OFF }, { childEnvironment }] = await Promise.all([
    import("../configuration/option-sources.ts"),
    import("../configuration/rules.ts"),
    import("../configuration/child-environment.ts"),
  ]);
  const fields = { hideSecrets: one(ON_OFF, false) };
  return childEnvironment(env, parseOptions(fields, HIDE_SECRETS_OPTIONS, { flags, env }));
}
