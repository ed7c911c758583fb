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
    .description("run a member of a cluster until SIGINT or SIGTERM, then leave it")
    .option(
      "--check",
      "start nothing: read the configuration, and list the ports and what would differ from Serf",
    )
    .addHelpText("after", EXIT_HELP);
  addOptions(command, AGENT_OPTIONS).action(async (flags: Flags) => {
    const { serfFlags, terminal } = context;
    const all = serfFlags.length > 0 ? { ...flags, serfFlags } : flags;
    const run =
      flags["check"] === true
        ? (await import("../agent/check.ts")).checkAgent
        : (await import("../agent/agent.ts")).runAgent;
    context.end(await run(all, terminal));
  });
};
