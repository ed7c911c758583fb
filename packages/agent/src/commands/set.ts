/**
 * `hearsay set`: reads and writes the cluster's shared sets.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { COPIES, copiesOf, copiesText, TTL, ttlOf } from "./copies.ts";
import { destroyCommand } from "./destroy.ts";
import { keyChoiceOf, reportRest, withKeyChoice } from "./key-choice.ts";

export const addSet: AddCommand = (program, context) => {
  const set = program.command("set").description("read and write shared sets");

  withKeyChoice(clientCommand(set, "list", "list the elements of a set"), "elements")
    .argument("<set>", "name of the set")
    .option("--json", "print JSON")
    .action(async (name: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.elements(name, keyChoiceOf(flags));
      context.show(flags, result, result.elements.map(printable).join("\n"));
      reportRest(context, flags, result.next);
    });

  for (const [verb, description, done] of [
    ["add", "add elements to a set", "is added"],
    [
      "delete",
      "remove elements from a set, unless another node adds them at the same time",
      "is removed",
    ],
  ] as const) {
    const command = clientCommand(set, verb, description)
      .argument("<set>", "name of the set")
      .argument("<element...>")
      .option(...COPIES);
    if (verb === "add") command.option(...TTL);
    command
      .option("--json", "print JSON")
      .action(async (name: string, elements: string[], flags: Flags) => {
        const agent = await context.client(flags);
        const how = { copies: copiesOf(flags), ttlMs: ttlOf(flags) };
        await context.showEach(flags, elements, async (element) => {
          const result = await agent.element(verb, name, element, how);
          const what = `${printable(name)} ${printable(element)} ${done}`;
          return [result, `${what}${copiesText(result)}`];
        });
      });
  }

  destroyCommand(set, context, "set");
};
