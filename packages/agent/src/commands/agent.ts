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
    .addHelpText("after", EXIT_HELP);
  addOptions(command, AGENT_OPTIONS).action(async (flags: Flags) => {
    const { runAgent } = await import("../agent/agent.ts");
    const { serfFlags, terminal } = context;
    const all = serfFlags.length > 0 ? { ...flags, serfFlags } : flags;
    context.end(await runAgent(all, terminal));
  });
};
