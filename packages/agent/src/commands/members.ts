/**
 * `hearsay members`.
 * @module
 */
import { hasColour } from "@hearsay/terminal";
import { ValuedOption } from "@hearsay/terminal/program";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

const STATES = ["alive", "suspect", "dead", "left"];

export const addMembers: AddCommand = (program, context) => {
  const { env, stdout } = context.terminal;
  clientCommand(program, "members", "list the members, with the reason for each state")
    .addOption(
      new ValuedOption(
        "--state <state...>",
        "only members in these states: alive, suspect, dead or left",
        STATES,
      ),
    )
    .option("--tag <key=value...>", "only members with all of these tags; * is a wildcard")
    .option("--name <name...>", "only members with one of these names; * is a wildcard")
    .option("--json", "print JSON")
    .action(async (flags: Flags) => {
      const { memberFilter } = await import("../output/member-filter.ts");
      const isAsked = memberFilter({
        states: textsOf(flags["state"]),
        tags: textsOf(flags["tag"]),
        names: textsOf(flags["name"]),
      });
      const agent = await context.client(flags);
      const members = (await agent.members()).filter(isAsked);
      const { membersTable } = await import("../output/members-table.ts");
      context.show(flags, { members }, membersTable(members, hasColour(env, stdout), Date.now()));
    });
};

function textsOf(flag: Flags[string]): readonly string[] {
  return Array.isArray(flag) ? flag : [];
}
