/**
 * The options `--prefix`, `--limit` and `--after` of the commands that list a map or a set.
 * @module
 */
import { printable } from "@hearsay/terminal/printable";
import type { Command } from "@hearsay/terminal/program";
import type { Flags } from "../configuration/option-sources.ts";
import type { PageQuery } from "../http/routes/maps/key-pages.ts";
import { wholeNumberFlag } from "./command.ts";
import type { CommandContext } from "./command.ts";

export function withKeyChoice(command: Command, what: "keys" | "elements"): Command {
  return command
    .option("--prefix <text>", `list only ${what} with this prefix`)
    .option("--limit <count>", `list at most this many ${what}`)
    .option("--after <text>", `list only ${what} that sort after this value, to get the next page`);
}

/** @throws UsageError */
export function keyChoiceOf(flags: Flags): PageQuery {
  const { prefix, after } = flags as { prefix?: string; after?: string };
  return { prefix, after, limit: wholeNumberFlag(flags, "limit", 1) };
}

/**
 * Reports that more results are available. The hint goes to stderr, so that stdout contains only
 * the list. JSON output needs no hint, because it has the field `next`.
 */
export function reportRest({ terminal }: CommandContext, flags: Flags, next?: string): void {
  if (next === undefined || flags["json"] === true) return;
  terminal.stderr.write(
    `hearsay: more results are available; continue with --after ${printable(next)}\n`,
  );
}
