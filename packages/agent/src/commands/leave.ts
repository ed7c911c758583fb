/**
 * `hearsay leave`.
 * @module
 */
import { CommandError } from "@hearsay/terminal";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addLeave: AddCommand = (program, context) => {
  clientCommand(program, "leave", "make the agent leave the cluster and exit")
    .option("--json", "print JSON")
    .action(async (flags: Flags) => {
      const agent = await context.client(flags);
      const { name } = await agent.self();
      const { told } = await agent.leave();
      if (told || flags["json"] === true) context.show(flags, { name, told }, `${name} has left`);
      if (told) return;
      throw new CommandError(
        `${name} has shut down, but no other member confirmed its leave in time`,
      );
    });
};
