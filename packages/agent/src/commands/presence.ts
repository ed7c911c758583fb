/**
 * `hearsay presence`.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { callsOf, jsonBody } from "./held-options.ts";
import { valueOf } from "./value.ts";

export const addPresence: AddCommand = (program, context) => {
  const parent = program
    .command("presence")
    .description("see who is present in a room, or add a key to the room");
  clientCommand(parent, "list <room>", "print the keys that are present")
    .option("--json", "print JSON")
    .action(async (room: string, flags: Flags) => {
      const present = await (await callsOf(context.client(flags))).present(room);
      const { presentLine } = await import("../output/held-lines.ts");
      if (present.length === 0 && flags["json"] !== true) return;
      context.show(flags, { present }, present.map(presentLine).join("\n"));
    });
  clientCommand(
    parent,
    "watch <room>",
    "print the keys that are present, and then each change, until Ctrl-C",
  )
    .option("--count <differences>", "exit after this many changes")
    .option("--json", "print one JSON object per line")
    .action(async (room: string, flags: Flags) => {
      const { roomChangeLines } = await import("../output/held-lines.ts");
      await context.follow(
        flags,
        async (agent, stop) => (await callsOf(agent)).roomChanges(room, stop),
        roomChangeLines,
      );
    });
  clientCommand(parent, "track <room> <key> [meta]", "make a key present, until Ctrl-C").action(
    async (room: string, key: string, text: string | undefined, flags: Flags) => {
      const meta = text === undefined ? undefined : jsonBody(valueOf(text));
      await context.follow(
        flags,
        async (agent, stop) => (await callsOf(agent)).track(room, key, meta, stop),
        () => ({ line: printable(`${key} is present in ${room}`), counts: false }),
      );
    },
  );
};
