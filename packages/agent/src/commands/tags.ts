/**
 * `hearsay tags`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { TAGS_OPTIONS } from "../configuration/options.ts";
import { addOptions, clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

export const addTags: AddCommand = (program, context) => {
  const command = clientCommand(program, "tags", "show or change the tags of the agent");
  addOptions(command, TAGS_OPTIONS)
    .option("--json", "print JSON")
    .action(async (flags: Flags) => {
      const agent = await context.client(flags);
      const { tagsSettings } = await import("../configuration/client-settings.ts");
      const { set, delete: remove } = tagsSettings(flags, context.terminal.env);
      const isChange = Object.keys(set).length > 0 || remove.length > 0;
      const { tags } = await (isChange ? agent.changeTags(set, remove) : agent.self());
      if (flags["json"] === true) return context.printJson({ tags });
      for (const [key, value] of Object.entries(tags)) context.print(printable(`${key}=${value}`));
    });
};
