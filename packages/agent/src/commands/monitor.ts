/**
 * `hearsay monitor`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand, untilSignal } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addMonitor: AddCommand = (program, context) => {
  clientCommand(
    program,
    "monitor",
    "print events, including Serf's events and queries, until Ctrl-C",
  )
    .option("--json", "print one JSON object per line, as the API sends it")
    .action(async (flags: Flags) => {
      const agent = await context.client(flags);
      const { runMonitor } = await import("../client/monitor.ts");
      const json = flags["json"] === true;
      await untilSignal((stop) => runMonitor(agent, json, context.terminal, stop));
    });
};
