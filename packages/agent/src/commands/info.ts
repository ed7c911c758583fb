/**
 * `hearsay info`.
 * @module
 */
import { hasColour } from "@hearsay/terminal";
import type { HearsayStats } from "hearsay";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addInfo: AddCommand = (program, context) => {
  const { env, stdout } = context.terminal;
  clientCommand(program, "info", "show the agent's status and counters")
    .option("--json", "print JSON")
    .action(async (flags: Flags) => {
      const agent = await context.client(flags);
      const [self, stats] = [await agent.self(), await agent.stats()];
      const { membersTable } = await import("../output/members-table.ts");
      const { statsTable } = await import("@hearsay/terminal/tables");
      const table = membersTable([self], hasColour(env, stdout), Date.now());
      context.show(
        flags,
        { self, stats },
        `${table}\n\n${statsTable({ ...stats, capacities: usageByName(stats) })}`,
      );
    });
};

/** Formats each capacity as a single table row, instead of one row per field. */
function usageByName({ capacities = [] }: Partial<HearsayStats>): Record<string, string> {
  return Object.fromEntries(
    capacities.map(({ kind, name, used, limit }) => [
      name === undefined ? kind : `${kind}.${JSON.stringify(name)}`,
      `${used} of ${limit}`,
    ]),
  );
}
