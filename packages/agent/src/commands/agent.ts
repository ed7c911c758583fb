/**
 * `hearsay agent`.
 * @module
 */
import { EXIT_HELP } from "@hearsay/terminal";
import type { Flags } from "../configuration/option-sources.ts";
import { AGENT_OPTIONS } from "../configuration/agent-options.ts";
import { addOptions } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addAgent: AddCommand = (program, context) => {
  const command = program
    .command("agent")
    .description("run a cluster member until SIGINT or SIGTERM, then leave the cluster")
    .option(
      "--check",
      "validate the configuration without starting, and list the ports and the differences from Serf",
    )
    .option(
      "--serf",
      "read flags with two dashes as those of serf agent, and use Serf's defaults; flags that Serf lacks keep their meaning",
    )
    .addHelpText("after", EXIT_HELP);
  addOptions(command, AGENT_OPTIONS).action(async (flags: Flags) => {
    const { serfFlags, terminal } = context;
    const isSerfs = flags["serf"] === true || serfFlags.length > 0;
    const all = isSerfs ? { ...flags, serfFlags } : flags;
    const run =
      flags["check"] === true
        ? (await import("../agent/check.ts")).checkAgent
        : (await import("../agent/agent.ts")).runAgent;
    context.end(await run(all, terminal));
  });
};
