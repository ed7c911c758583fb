/**
 * Prints a line for each event of an agent until Ctrl-C, and reconnects after an interruption.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { readEvents, REOPEN_MS, SILENT } from "./event-source.ts";
import type { AgentAnswer } from "./request.ts";
import { written } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";

/**
 * Formats the data of an event as a line, or returns `undefined` for an event that is not shown.
 * `counts` says whether the event counts toward `count`.
 */
export type Readable = (
  data: string,
) => { readonly line: string; readonly counts: boolean } | undefined;

export interface Followed {
  /** Opens the stream. */
  open(stop: AbortSignal): Promise<AgentAnswer>;
  readonly readable: Readable;
  /** Whether to print the data unchanged. */
  readonly json: boolean;
  /** The number of events after which to stop, or `undefined` for no limit. */
  readonly count: number | undefined;
}

/**
 * Prints events until `stop` is aborted, `count` events have been printed, or the reader of the
 * output has exited.
 * @throws CommandError if no agent responds to the first attempt
 */
export async function follow(
  { open, readable, json, count }: Followed,
  terminal: Terminal,
  stop: AbortSignal,
): Promise<void> {
  const note = (text: string): void => void terminal.stderr.write(`hearsay: ${text}\n`);
  const onSilence = (): void => note(`the agent ${SILENT}; waiting`);
  let left = count ?? Infinity;
  for (let isFirst = true; !stop.aborted; isFirst = false) {
    const answer = await open(stop).catch((error: unknown) => {
      if (isFirst && !stop.aborted) throw error;
    });
    if (answer !== undefined) {
      try {
        for await (const { data } of readEvents(answer, onSilence)) {
          const shown = readable(data);
          if (shown === undefined) continue;
          if (!(await written(terminal.stdout, `${json ? data : shown.line}\n`))) return;
          if (shown.counts && --left <= 0) return;
        }
      } catch {
        // The connection to the agent broke in the middle of a line.
      }
      if (stop.aborted) return;
      note("lost the connection to the agent; reconnecting. Events until then will be missing");
    }
    await sleep(REOPEN_MS, undefined, { signal: stop }).catch(() => {});
  }
}
