/**
 * `hearsay kv import`: one pass validates the whole backup, and a second pass sends it in batches.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { CommandError, isReported, UsageError } from "@hearsay/terminal";
import type { Output, Terminal } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import { importedSchema } from "../answers/maps.ts";
import type { ImportedJson } from "../answers/maps.ts";
import { emptyBackup, readBackup, strictest } from "../files/backup-format.ts";
import type { BackupEntry, BackupLine, ClusterName, Durability } from "../files/backup-format.ts";
import { readLines } from "../files/backup-lines.ts";
import type { TextLine } from "../files/backup-lines.ts";
import { TwoPasses } from "../files/two-passes.ts";
import { queryText, segment } from "./agent-client.ts";
import type { AgentClient } from "./agent-client.ts";
import { keyCount, keyProgress } from "./progress.ts";

const [BATCH_LINES, BATCH_CHARS] = [500, 262_144];
/** The number of attempts, one per second, for a request that the agent's rate limit rejects. */
const ATTEMPTS = 30;

/**
 * The quantities that the agent limits. If the agent accepts the line with the largest value of
 * each quantity, it accepts all lines.
 */
const MEASURES: readonly ((entry: BackupEntry) => number)[] = [
  ({ key }) => Buffer.byteLength(key),
  ({ bytes }) => bytes.length,
  ({ expiresAt }) => expiresAt ?? 0,
];

/** What the first pass has found, so that the second pass need not parse the lines again. */
interface Outline {
  readonly entries: number;
  /** The line numbers of the headers and end lines. */
  readonly framing: ReadonlySet<number>;
  readonly hasRoundedLines: boolean;
}

type Send = (text: string, query: object) => Promise<ImportedJson>;

/**
 * @param file `-` for standard input
 * @param copies `undefined` uses the agent's default
 * @param untilSignal runs the writes with signal handling; before the writes, a signal may simply
 * terminate the process
 * @param allowsOtherCluster hides the backup's cluster name from the agent, which would check it
 */
export async function importMap(
  agent: AgentClient,
  map: string,
  file: string,
  copies: number | "all" | undefined,
  terminal: Terminal,
  untilSignal: (work: (stop: AbortSignal) => Promise<void>) => Promise<void>,
  allowsOtherCluster: boolean = false,
): Promise<ImportedJson> {
  if (file === "-" && terminal.stdin.isTTY === true) {
    throw new UsageError("expected the name of a backup file, or a backup on standard input");
  }
  const send = sender(agent, map, copies, terminal.stderr);
  const input = new TwoPasses();
  const result = { map, imported: 0, expired: 0 };
  let total: number | undefined;
  try {
    const lines = readBackup(input.first(file === "-" ? terminal.stdin : file));
    const outline = await validate(lines, send, terminal.stderr, allowsOtherCluster);
    total = outline.entries;
    const report = keyProgress(terminal.stderr, "importing", total);
    await untilSignal(async (stop) => {
      const read = outline.hasRoundedLines ? readBackup : readLines;
      for await (const batch of batches(read(input.second()), outline)) {
        if (stop.aborted) throw new Error("interrupted by a signal");
        const { imported, expired } = await send(batch, {});
        result.imported += imported;
        result.expired += expired;
        report(result.imported + result.expired);
      }
    });
    return result;
  } catch (error) {
    const why = printable((error as Error).message);
    if (total !== undefined) {
      const done = `at least ${result.imported} of ${keyCount(total)}`;
      throw new CommandError(
        `the import stopped after writing ${done}, and can be repeated: ${why}`,
      );
    }
    if (isReported(error)) throw error;
    const name = file === "-" ? "standard input" : printable(file);
    throw new UsageError(`nothing was imported from ${name}: ${why}`);
  } finally {
    await input.close();
  }
}

async function validate(
  lines: AsyncIterable<BackupLine>,
  send: Send,
  stderr: Output,
  allowsOtherCluster: boolean,
): Promise<Outline> {
  const report = keyProgress(stderr, "validating");
  const largest: { readonly size: number; readonly line: BackupLine }[] = [];
  const framing = new Set<number>();
  let [count, hasRoundedLines] = [0, false];
  let durability: Durability;
  const sources = new Set<ClusterName>();
  for await (const line of lines) {
    if (line.sourceCluster !== undefined && !allowsOtherCluster) sources.add(line.sourceCluster);
    durability = strictest(durability, line.durability);
    if (line.warning !== undefined) stderr.write(`hearsay: warning: ${line.warning}\n`);
    if (typeof line.content === "string") {
      framing.add(line.number);
      continue;
    }
    hasRoundedLines ||= line.isRounded === true;
    report(++count);
    for (const [index, measure] of MEASURES.entries()) {
      const size = measure(line.content);
      if (size > (largest[index]?.size ?? -Infinity)) largest[index] = { size, line };
    }
  }
  // Send an empty backup first, so that a wrong map, cluster or token is not reported as an error
  // in a line.
  const headers = Array.from(sources, (source) => emptyBackup(durability, source));
  await send(headers.join("") || emptyBackup(durability), { dryRun: true });
  for (const { number, text } of new Set(largest.map(({ line }) => line))) {
    await send(text, { dryRun: true }).catch((error: Error) => {
      const isInvalid = error.cause === "ERR_OPTION" || error.cause === "ERR_MESSAGE_TOO_LARGE";
      throw isInvalid ? new Error(`line ${number}: ${error.message}`) : error;
    });
  }
  return { entries: count, framing, hasRoundedLines };
}

async function* batches(
  lines: AsyncIterable<TextLine>,
  { entries, framing }: Outline,
): AsyncGenerator<string> {
  let batch: string[] = [];
  let [chars, count] = [0, 0];
  for await (const { number, text } of lines) {
    if (framing.has(number)) continue;
    count++;
    if (batch.length === BATCH_LINES || (chars > 0 && chars + text.length > BATCH_CHARS)) {
      yield batch.join("\n");
      [batch, chars] = [[], 0];
    }
    batch.push(text);
    chars += text.length;
  }
  if (count !== entries) throw new Error("the file has changed since it was validated");
  if (batch.length > 0) yield batch.join("\n");
}

/**
 * Returns a function that sends lines to the agent. The function prints each of the agent's
 * warnings only once.
 */
function sender(
  agent: AgentClient,
  map: string,
  copies: number | "all" | undefined,
  stderr: Output,
): Send {
  const warned = new Set<string>();
  const path = `/v1/maps/${segment(map)}/import`;
  return async (text, query) => {
    for (let attempt = 1; ; attempt++) {
      try {
        const answer = await agent.call(
          "POST",
          path + queryText({ ...query, copies }),
          importedSchema,
          Buffer.from(text),
        );
        for (const warning of answer.warnings ?? []) {
          if (!warned.has(warning)) stderr.write(`hearsay: warning: ${printable(warning)}\n`);
          warned.add(warning);
        }
        return answer;
      } catch (error) {
        if ((error as Error).cause !== "ERR_TOO_MANY_REQUESTS" || attempt === ATTEMPTS) throw error;
        // Real time: the agent counts requests per second.
        await sleep(1000);
      }
    }
  };
}
