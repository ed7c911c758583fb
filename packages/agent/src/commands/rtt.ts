/**
 * `hearsay rtt`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addRtt: AddCommand = (program, context) => {
  clientCommand(program, "rtt", "estimate round-trip times without sending a packet")
    .argument("[from]", "a member; if it is the only argument, the other end is this agent")
    .argument(
      "[to]",
      "a second member; without arguments, all members are listed, the nearest first",
    )
    .option("--json", "print JSON")
    .action(async (from: string | undefined, to: string | undefined, flags: Flags) => {
      const agent = await context.client(flags);
      const result =
        to === undefined ? await agent.distances(undefined, from) : await agent.distances(from, to);
      const rows = result.members.map(({ name, rttMs }) => [
        printable(name),
        `${rttMs.toFixed(3)} ms`,
      ]);
      await context.showTable(
        flags,
        result,
        ["MEMBER", `RTT FROM ${printable(result.from)}`],
        rows,
      );
    });
};
