/**
 * `hearsay kv`: reads and writes the cluster's shared maps.
 * @module
 */
import { expected, UsageError } from "@hearsay/terminal";
import { ValuedOption } from "@hearsay/terminal/program";
import { printable, printableValue } from "@hearsay/terminal/printable";
import type { MapQuery, WriteQuery } from "../client/agent-client.ts";
import type { Flags } from "../configuration/option-sources.ts";
import { clientCommand, untilSignal } from "./command.ts";
import type { AddCommand } from "./command.ts";
import { COPIES, copiesOf, copiesText, TTL, ttlOf } from "./copies.ts";
import { destroyCommand } from "./destroy.ts";
import { keyChoiceOf, reportRest, withKeyChoice } from "./key-choice.ts";
import { valueOf } from "./value.ts";

const CONFLICT = new ValuedOption(
  "--conflict <kind>",
  "how the map resolves concurrent writes: last-writer-wins (default) or observed-remove; a new map is created with this rule",
  ["last-writer-wins", "observed-remove"],
);
const IF_MATCH = [
  "--if-match <etag>",
  "write only if the value still has this ETag, which `get --etag` prints",
] as const;
const POLICY = [
  "--policy <policy>",
  "which side of a partition serves add, conditional writes and --latest: majority, oldest, none, all or quorum:3; the agent keeps the map's policy until it exits",
] as const;

const MAPS_HEAD = ["MAP", "KIND", "KEYS", "CONFLICTS", "DELETED", "DURABLE", "ALSO AT"] as const;

export const addKv: AddCommand = (program, context) => {
  const kv = program.command("kv").description("read and write shared maps");
  for (const add of [addGet, addWrites, addLists, addOpen, addBackups]) add(kv, context);
  destroyCommand(kv, context, "map").addOption(CONFLICT);
};

const addGet: AddCommand = (kv, context) => {
  clientCommand(kv, "get", "print the value of a key")
    .argument("<map>", "name of the map")
    .argument("<key>")
    .option("--all", "print all concurrent values, one per line, the latest first")
    .option("--latest", "read from the map's owner, which has the latest update")
    .option(
      "--etag",
      "print the value's ETag, for --if-match, on the line before the value; implies --latest",
    )
    .option(...POLICY)
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, key: string, flags: Flags) => {
      const latest = flags["latest"] === true || flags["etag"] === true || undefined;
      if (latest && flags["all"] === true) {
        throw new UsageError(
          "--all reads this agent's replica, so it cannot be combined with --latest or --etag",
        );
      }
      const agent = await context.client(flags);
      const [result, quoted] = await agent.key(map, key, { ...mapQueryOf(flags), latest });
      const { value, values = [value] } = result;
      const lines = (flags["all"] === true ? values : [value]).map(printableValue);
      const etag = flags["etag"] === true ? quoted?.replaceAll('"', "") : undefined;
      if (etag !== undefined) lines.unshift(printable(etag));
      context.show(flags, { ...result, etag }, lines.join("\n"));
    });
};

const addWrites: AddCommand = (kv, context) => {
  clientCommand(kv, "set", "set a key of a map, on all nodes")
    .argument("<map>", "name of the map")
    .argument("<key>")
    .argument("<value>", "a JSON value; anything else is stored as a string")
    .option(...COPIES)
    .option(...TTL)
    .option(...IF_MATCH)
    .option(...POLICY)
    .option("--if-absent", "write only if the key has no value")
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, key: string, value: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.writeKey(
        map,
        key,
        valueOf(value),
        howOf(flags),
        conditionsOf(flags),
      );
      const done = `${printable(map)} ${printable(key)} is set`;
      context.show(flags, result, `${done}${copiesText(result)}`);
    });

  clientCommand(kv, "add", "atomically add an integer to the value of a key, and print the result")
    .argument("<map>", "name of the map")
    .argument("<key>")
    .argument("[amount]", "the amount (default: 1); write -- before a negative amount")
    .option(...POLICY)
    .option(...TTL)
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, key: string, text: string | undefined, flags: Flags) => {
      const amount = text ?? "1";
      if (!/^-?\d+$/u.test(amount) || !Number.isSafeInteger(Number(amount))) {
        throw expected("amount", "a whole number", amount);
      }
      const agent = await context.client(flags);
      const how = { ...mapQueryOf(flags), ttlMs: ttlOf(flags) };
      const result = await agent.addToKey(map, key, Number(amount), how);
      context.show(flags, result, String(result.value));
    });

  clientCommand(kv, "delete", "delete keys")
    .argument("<map>", "name of the map")
    .argument("<key...>")
    .option(...COPIES)
    .option(...IF_MATCH)
    .option(...POLICY)
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, keys: string[], flags: Flags) => {
      const agent = await context.client(flags);
      const [how, conditions] = [howOf(flags), conditionsOf(flags)];
      await context.showEach(flags, keys, async (key) => {
        const result = await agent.writeKey(map, key, undefined, how, conditions);
        const done = `${printable(map)} ${printable(key)} is deleted`;
        return [result, `${done}${copiesText(result)}`];
      });
    });
};

const addLists: AddCommand = (kv, context) => {
  withKeyChoice(clientCommand(kv, "list", "list the keys and values of a map, or all maps"), "keys")
    .argument("[map]", "name of the map")
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string | undefined, flags: Flags) => {
      const agent = await context.client(flags);
      const which = keyChoiceOf(flags);
      if (map === undefined) {
        if (Object.values(which).some((given) => given !== undefined)) {
          throw new UsageError(
            "--prefix, --limit and --after select keys of a map, so they need the name of the map",
          );
        }
        const { maps } = await agent.maps();
        const rows = maps.map(({ name, kind, keys, conflicts, deleted, isDurable, holders }) => {
          const counts = [keys, conflicts, deleted].map(String);
          const durable = isDurable === true ? "yes" : "no";
          return [printable(name), kind].concat(counts, durable, printable(holders.join(" ")));
        });
        return context.showTable(flags, { maps }, MAPS_HEAD, rows);
      }
      const result = await agent.mapEntries(map, which, conflictOf(flags));
      const rows = result.entries.map(({ key, value, values = [value] }) => {
        return [printable(key), values.map(printableValue).join(" | ")];
      });
      await context.showTable(flags, result, ["KEY", "VALUE"], rows);
      reportRest(context, flags, result.next);
    });

  clientCommand(kv, "watch", "print changes of a map, one per line, until Ctrl-C")
    .argument("<map>", "name of the map")
    .addOption(CONFLICT)
    .option("--count <changes>", "exit after this many changes")
    .option("--json", "print one JSON object per line, as the API sends it")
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

const addOpen: AddCommand = (kv, context) => {
  clientCommand(kv, "open", "open a map; with --policy, the agent votes on its updates")
    .argument("<map>", "name of the map")
    .option(...POLICY)
    .addOption(CONFLICT)
    .option("--json", "print JSON")
    .action(async (map: string, flags: Flags) => {
      const agent = await context.client(flags);
      const result = await agent.openMap(map, mapQueryOf(flags));
      context.show(flags, result, `map ${printable(map)} is open`);
    });
};

const addBackups: AddCommand = (kv, context) => {
  clientCommand(kv, "export", "write a complete backup of a last-writer-wins map, in JSON Lines")
    .argument("<map>", "name of the map")
    .argument(
      "[file]",
      "replaced only by a complete backup, and not by an empty one (default: standard output)",
    )
    .option(
      "--allow-missing-replicas",
      "export without the replicas that do not answer, and name them in the backup",
    )
    .action(async (map: string, file: string | undefined, flags: Flags) => {
      const agent = await context.client(flags);
      const { exportMap } = await import("../client/map-export.ts");
      const allowsMissing = flags["allowMissingReplicas"] === true || undefined;
      await untilSignal((stop) =>
        exportMap(agent, map, file ?? "-", context.terminal, stop, allowsMissing),
      );
    });

  clientCommand(kv, "import", "validate a backup, and then set its keys in a map")
    .argument("<map>", "name of the map")
    .argument("[file]", "the backup (default: standard input)")
    .option(
      COPIES[0],
      `${COPIES[1]} (default: 1 if the map is in memory and has another live replica)`,
    )
    .option("--other-cluster", "accept a backup of a cluster with another name")
    .option("--json", "print JSON")
    .action(async (map: string, file: string | undefined, flags: Flags) => {
      const agent = await context.client(flags);
      const { importMap } = await import("../client/map-import.ts");
      const { keyCount } = await import("../client/progress.ts");
      const result = await importMap(
        agent,
        map,
        file ?? "-",
        flags["copies"] === undefined ? undefined : copiesOf(flags),
        context.terminal,
        untilSignal,
        flags["otherCluster"] === true,
      );
      const done = `imported ${keyCount(result.imported)} into ${printable(map)}`;
      const skipped = result.expired > 0 ? `, and skipped ${result.expired} that had expired` : "";
      context.show(flags, result, done + skipped);
    });
};

/** @throws UsageError */
function mapQueryOf(flags: Flags): MapQuery {
  return { conflict: conflictOf(flags), policy: flags["policy"] as string | undefined };
}

/** @throws UsageError */
function howOf(flags: Flags): WriteQuery {
  return { copies: copiesOf(flags), ...mapQueryOf(flags), ttlMs: ttlOf(flags) };
}

/**
 * Converts `--if-match` or `--if-absent` to HTTP precondition headers.
 * @throws UsageError
 */
function conditionsOf({ ifMatch, ifAbsent }: Flags): Record<string, string> {
  if (ifMatch === undefined) return ifAbsent === true ? { "if-none-match": "*" } : {};
  if (ifAbsent === true) throw new UsageError("expected --if-match or --if-absent, got both");
  const [, tag] = /^"?([\da-f]+)"?$/u.exec(String(ifMatch)) ?? [];
  if (tag !== undefined) return { "if-match": `"${tag}"` };
  throw expected("--if-match", "an ETag as `hearsay kv get --etag` prints it", String(ifMatch));
}

/** @throws UsageError */
function conflictOf({ conflict }: Flags): string | undefined {
  if (conflict === undefined || conflict === "last-writer-wins" || conflict === "observed-remove") {
    return conflict;
  }
  throw expected("--conflict", "last-writer-wins or observed-remove", conflict);
}
