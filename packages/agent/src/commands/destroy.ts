/**
 * The subcommand `destroy` of `hearsay kv`, `hearsay set` and `hearsay counter`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export function destroyCommand(
  parent: Parameters<AddCommand>[0],
  context: Parameters<AddCommand>[1],
  kind: "map" | "set" | "counter",
): ReturnType<typeof clientCommand> {
  return clientCommand(parent, "destroy", `remove a ${kind} from the whole cluster`)
    .argument(`<${kind}>`, `name of the ${kind}`)
    .option("--json", "print JSON")
    .action(async (name: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.destroy(kind, name, flags["conflict"] as string | undefined);
      context.show(flags, result, `${printable(name)} is destroyed`);
    });
}
