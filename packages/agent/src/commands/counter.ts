/**
 * `hearsay counter`: the counters that the cluster shares.
 * @module
 */
import { expected } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { COPIES, copiesOf, copiesText } from "./copies.ts";
import { destroyCommand } from "./destroy.ts";

export const addCounter: AddCommand = (program, context) => {
  const counter = program.command("counter").description("read and change shared counters");

  clientCommand(counter, "get", "print the value of a counter")
    .argument("<counter>", "name of the counter")
    .option("--json", "print JSON")
    .action(async (name: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.counter(name);
      context.show(flags, result, String(result.value));
    });

  clientCommand(
    counter,
    "add",
    "add to a counter, or subtract with a negative amount, and print its value",
  )
    .argument("<counter>", "name of the counter")
    .argument("[amount]", "a whole number", "1")
    .option(...COPIES)
    .option("--json", "print JSON")
    .action(async (name: string, amount: string, flags: Flags) => {
      const agent = await context.client(flags);
      const copies = copiesOf(flags);
      const result = await agent.count(name, amountOf(amount), copies);
      context.show(flags, result, String(result.value));
      if ((result.unconfirmed ?? []).length === 0 || flags["json"] === true) return;
      // Write the warning to stderr, so that stdout contains only the number.
      const warning = printable(`hearsay: added${copiesText({ ...result, copies })}`);
      context.terminal.stderr.write(`${warning}\n`);
    });

  destroyCommand(counter, context, "counter");
};

/** @throws UsageError */
function amountOf(text: string): number {
  const amount = Number(text);
  if (Number.isSafeInteger(amount) && text !== "") return amount;
  throw expected("amount", "a whole number", text);
}
