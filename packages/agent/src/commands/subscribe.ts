/**
 * `hearsay subscribe`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addSubscribe: AddCommand = (program, context) => {
  clientCommand(program, "subscribe", "print the messages of a topic, one per line, until Ctrl-C")
    .argument("<topic>", "name of the topic")
    .option("--count <messages>", "exit after this many messages")
    .option("--json", "print one JSON object per line, as the API sends it")
    .action(async (topic: string, flags: Flags) => {
      const { messageLine } = await import("../output/message-line.ts");
      await context.follow(flags, (agent, stop) => agent.messages(topic, stop), messageLine);
    });
};
