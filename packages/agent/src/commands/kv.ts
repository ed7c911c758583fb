/**
 * `hearsay kv`: the maps that the cluster shares.
 * @module
 */
import { expected } from "@hearsay/terminal";
import { ValuedOption } from "@hearsay/terminal/program";
import { printable, printableValue } from "@hearsay/terminal/printable";
import type { WriteQuery } from "../client/agent-client.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { askingCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { COPIES, copiesOf, copiesWords, TTL, ttlOf } from "./copies.ts";
import { valueOf } from "./value.ts";

const CONFLICT = new ValuedOption(
  "--conflict <kind>",
  "last-writer-wins (default) or observed-remove: the kind of the map; a new map becomes this kind",
  ["last-writer-wins", "observed-remove"],
);
const MAPS_HEAD = ["MAP", "KIND", "KEYS", "CONFLICTS", "DELETED", "ALSO AT"] as const;

export const addKv: AddCommand = (program, context) => {
  const kv = program.command("kv").description("read and write the maps that the cluster shares");

  askingCommand(kv, "get", "print the value of a key")
    .argument("<map>", "name of the map")
    .argument("<key>")
    .option("--all", "print all concurrent values, one per line, the latest first")
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, key: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.key(map, key, conflictOf(flags));
      const { value, values = [value] } = result;
      const shown = flags["all"] === true ? values : [value];
      context.show(flags, result, shown.map(printableValue).join("\n"));
    });

  askingCommand(kv, "set", "set a key of a map, on all nodes")
    .argument("<map>", "name of the map")
    .argument("<key>")
    .argument("<value>", "JSON, or a text that is none")
    .option(...COPIES)
    .option(...TTL)
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, key: string, value: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.setKey(map, key, valueOf(value), howOf(flags));
      const done = `${printable(map)} ${printable(key)} is set`;
      context.show(flags, result, `${done}${copiesWords(result.copies)}`);
    });

  askingCommand(kv, "delete", "delete keys")
    .argument("<map>", "name of the map")
    .argument("<key...>")
    .option(...COPIES)
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, keys: string[], flags: Flags) => {
      const agent = await context.client(flags);
      const how = howOf(flags);
      await context.showEach(flags, keys, async (key) => {
        const result = await agent.deleteKey(map, key, how);
        const done = `${printable(map)} ${printable(key)} is deleted`;
        return [result, `${done}${copiesWords(result.copies)}`];
      });
    });

  askingCommand(kv, "list", "list the keys and values of a map, or all maps")
    .argument("[map]", "name of the map")
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string | undefined, flags: Flags) => {
      const agent = await context.client(flags);
      if (map === undefined) {
        const { maps } = await agent.maps();
        const rows = maps.map(({ name, kind, keys, conflicts, deleted, holders }) => {
          const counts = [keys, conflicts, deleted].map(String);
          return [printable(name), kind].concat(counts, printable(holders.join(" ")));
        });
        return context.showTable(flags, { maps }, MAPS_HEAD, rows);
      }
      const { entries } = await agent.mapEntries(map, conflictOf(flags));
      const rows = entries.map(({ key, value, values = [value] }) => {
        return [printable(key), values.map(printableValue).join(" | ")];
      });
      await context.showTable(flags, { map, entries }, ["KEY", "VALUE"], rows);
    });

  askingCommand(kv, "watch", "print changes of a map, one per line, until Ctrl-C")
    .argument("<map>", "name of the map")
    .addOption(CONFLICT)
    .option("--count <changes>", "end after this many")
    .option("--json", "print JSON, an object a line, as the API sends it")
    .action(async (map: string, flags: Flags) => {
      const conflict = conflictOf(flags);
      const { mapChangeLine } = await import("../output/map-change-line.ts");
      await context.follow(
        flags,
        (agent, stop) => agent.mapChanges(map, stop, conflict),
        mapChangeLine,
      );
    });
};

/** @throws UsageError */
function howOf(flags: Flags): WriteQuery {
  return { copies: copiesOf(flags), conflict: conflictOf(flags), ttlMs: ttlOf(flags) };
}

/** @throws UsageError */
function conflictOf({ conflict }: Flags): string | undefined {
  if (conflict === undefined || conflict === "last-writer-wins" || conflict === "observed-remove") {
    return conflict;
  }
  throw expected("--conflict", "last-writer-wins or observed-remove", conflict);
}
