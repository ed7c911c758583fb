/**
 * `hearsay topics`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

const HEAD = ["TOPIC", "STATE", "PUBLISHED", "DELIVERED", "SUBSCRIBERS", "MISSED"] as const;

export const addTopics: AddCommand = (program, context) => {
  clientCommand(
    program,
    "topics",
    "list the topics that are open at this agent or at other members",
  )
    .option("--json", "print JSON")
    .action(async (flags: Flags) => {
      const agent = await context.client(flags);
      const { topics } = await agent.topics();
      const rows = topics.map((topic) => [
        printable(topic.name),
        topic.open ? "open" : "heard of",
        String(topic.published),
        String(topic.delivered),
        String(topic.subscribers),
        String(topic.missed),
      ]);
      await context.showTable(flags, { topics }, HEAD, rows);
    });
};
