/**
 * `hearsay force-leave`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addForceLeave: AddCommand = (program, context) => {
  clientCommand(program, "force-leave", "mark failed members that will not return as left")
    .argument("<name...>", "names of suspect or dead members")
    .option("--json", "print JSON")
    .action(async (names: string[], flags: Flags) => {
      const agent = await context.client(flags);
      await context.showEach(flags, names, async (name) => {
        return [await agent.forceLeave(name), `${printable(name)} is marked as left`];
      });
    });
};
