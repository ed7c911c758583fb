/**
 * The action of `hearsay jobs`, `hearsay locks` and `hearsay ring list`.
 * @module
 */
import { CommandError } from "@hearsay/terminal";
import type { WorkJson } from "../answers/rings.ts";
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
  const work = await calls.work().catch(async (error: unknown): Promise<WorkJson> => {
    if (!(error instanceof CommandError) || error.cause !== "ERR_NOT_FOUND") throw error;
    const old = "the agent runs hearsay 0.4.1 or earlier";
    if (kind === "locks") throw new CommandError(`${old}, which cannot list locks; upgrade it`);
    const own = await calls[kind]();
    warn(`${old}, and lists only its own ${kind}`);
    return { jobs: [], locks: [], rings: [], unanswered: [], truncated: [], ...own };
  });
  const { unanswered, truncated } = work;
  context.show(flags, { [kind]: work[kind], unanswered, truncated }, workTable(kind, work));
  for (const warning of workWarnings(work)) warn(warning);
}
