/**
 * `hearsay explain`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addExplain: AddCommand = (program, context) => {
  clientCommand(program, "explain", "show why a member has its state")
    .argument("<name...>", "names of members, including members that are no longer listed")
    .option("--json", "print JSON")
    .action(async (names: string[], flags: Flags) => {
      const agent = await context.client(flags);
      await context.showEach(flags, names, async (name) => {
        const explanation = await agent.explain(name);
        return [explanation, explanation.text.map(printable).join("\n")];
      });
    });
};
