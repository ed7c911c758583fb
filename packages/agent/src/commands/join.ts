/**
 * `hearsay join`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addJoin: AddCommand = (program, context) => {
  clientCommand(program, "join", "make the agent join the cluster of a running member")
    .argument("<address...>", "host[:port] of a member")
    .option("--json", "print JSON")
    .action(async (addresses: string[], flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.join(addresses);
      const lines = [
        ...result.contacted.map((address) => `joined ${address}`),
        ...result.failed.map(({ address, reason, detail }) => {
          return `no answer from ${address}: ${detail ?? reason}`;
        }),
      ];
      context.show(flags, result, lines.join("\n"));
    });
};
