/**
 * `hearsay respond`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { callsOf } from "./held-options.ts";

export const addRespond: AddCommand = (program, context) => {
  clientCommand(program, "respond", "answer a query that hearsay monitor has shown")
    .argument("<id>", "id of the query")
    .argument("[payload...]", "the response; several words are joined with spaces")
    .action(async (id: string, words: string[], flags: Flags) => {
      const calls = await callsOf(context.client(flags));
      const { name, bytes } = await calls.respond(id, Buffer.from(words.join(" ")));
      context.print(`answered query ${printable(name)} with ${bytes} bytes`);
    });
};
