/**
 * The action of `hearsay jobs`, `hearsay locks` and `hearsay ring list`.
 * @module
 */
import type { Flags } from "../configuration/option-sources.ts";
import type { WorkKind } from "../output/work-tables.ts";
import type { CommandContext } from "./command.ts";
import { callsOf } from "./held-options.ts";

export async function showWork(
  kind: WorkKind,
  flags: Flags,
  context: CommandContext,
): Promise<void> {
  const calls = await callsOf(context.client(flags));
  const { workTable, workWarnings } = await import("../output/work-tables.ts");
  const warn = (text: string): void => void context.terminal.stderr.write(`hearsay: ${text}\n`);
  const work = await calls.work();
  const { unanswered, truncated } = work;
  context.show(flags, { [kind]: work[kind], unanswered, truncated }, workTable(kind, work));
  for (const warning of workWarnings(work)) warn(warning);
}
