/**
 * `hearsay event`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addEvent: AddCommand = (program, context) => {
  clientCommand(program, "event", "send a Serf event to all members, including Serf agents")
    .argument("<name>", "name of the event")
    .argument("[payload...]", "the payload; several words are joined with spaces")
    .option("--coalesce", "members may keep only the latest event of this name")
    .option("--json", "print JSON")
    .action(async (name: string, words: string[], flags: Flags) => {
      const agent = await context.client(flags);
      const payload = Buffer.from(words.join(" "));
      const result = await agent.sendSerfEvent(name, payload, flags["coalesce"] === true);
      context.show(flags, result, `sent event ${printable(name)} with ${result.bytes} bytes`);
    });
};
