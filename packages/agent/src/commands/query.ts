/**
 * `hearsay query`.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import type { SerfAnswersJson } from "../answers/serf.ts";
import type { Flags } from "../configuration/option-sources.ts";
import type { OptionSpec } from "../configuration/options.ts";
import { addOptions, clientCommand } from "./command.ts";
import type { AddCommand } from "./command.ts";

/** The maximum timeout of a query, in seconds. The API does not wait longer. */
const MAX_SECONDS = 60;

/**
 * Each filter option takes a single value, as in `serf query`, so that the query name can follow
 * the option.
 */
const FILTERS: readonly OptionSpec[] = [
  {
    key: "node",
    flags: "--node <name>",
    description: "ask only this member; repeatable",
    list: true,
  },
  {
    key: "tag",
    flags: "--tag <key=pattern>",
    description: "ask only members whose tag matches a regular expression; repeatable",
    list: true,
  },
];

export const addQuery: AddCommand = (program, context) => {
  const command = clientCommand(
    program,
    "query",
    "send a Serf query to all members, including Serf agents, and print their responses",
  );
  addOptions(command, FILTERS)
    .argument("<name>", "name of the query")
    .argument("[payload...]", "the payload; several words are joined with spaces")
    .option("--timeout <seconds>", "how long to wait (default: 3.2 s, longer in large clusters)")
    .option("--json", "print JSON, payloads in base64")
    .action(async (name: string, words: string[], flags: Flags) => {
      const timeoutMs = timeoutOf(flags["timeout"]);
      const agent = await context.client(flags);
      const result = await agent.askSerfQuery(name, {
        payload: Buffer.from(words.join(" ")).toString("base64"),
        ...(Array.isArray(flags["node"]) && { nodes: flags["node"] }),
        ...(Array.isArray(flags["tag"]) && { tags: patternsOf(flags["tag"]) }),
        ...(timeoutMs !== undefined && { timeoutMs }),
      });
      context.show(flags, result, readable(result));
      // The exit status tells a script that no member answered.
      if (result.answers.length === 0) context.end(1);
    });
};

/** @throws UsageError */
function timeoutOf(flag: unknown): number | undefined {
  if (flag === undefined) return undefined;
  const seconds = Number(flag);
  if (flag !== "" && seconds >= 0.001 && seconds <= MAX_SECONDS) return Math.round(1000 * seconds);
  const got = JSON.stringify(flag);
  throw new UsageError(`--timeout: expected seconds, 0.001 to ${MAX_SECONDS}, got ${got}`);
}

/** @throws UsageError */
function patternsOf(pairs: readonly string[]): Record<string, string> {
  const entries = pairs.map((pair) => {
    const [, key, pattern] = /^([^=]+)=(.*)$/su.exec(pair) ?? [];
    if (key !== undefined && pattern !== undefined) return [key, pattern] as const;
    throw new UsageError(`--tag: expected key=pattern, got ${JSON.stringify(pair)}`);
  });
  return Object.fromEntries(entries);
}

function readable({ answers, unanswered }: SerfAnswersJson): string {
  const lines = answers.map(({ from, payload }) => {
    const text = Buffer.from(payload, "base64").toString("utf8").replace(/\n$/u, "");
    return `${printable(from)}: ${printable(text)}`;
  });
  if (unanswered.length > 0) lines.push(`no answer from ${unanswered.map(printable).join(", ")}`);
  if (answers.length === 0 && unanswered.length === 0) lines.push("no member matches");
  return lines.join("\n");
}
