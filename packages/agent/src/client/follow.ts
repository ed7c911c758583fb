/**
 * Prints a line for each event of an agent until Ctrl-C, and connects again after an interruption.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { readEvents, REOPEN_MS, SILENT } from "./event-source.ts";
import type { AgentAnswer } from "./request.ts";
import { written } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";

/**
 * The line for an event's data; nothing for events that are not shown. `counts` says whether it is
 * one of `count`.
 */
export type Readable = (
  data: string,
) => { readonly line: string; readonly counts: boolean } | undefined;

export interface Followed {
  /** Opens the stream. */
  open(stop: AbortSignal): Promise<AgentAnswer>;
  readonly readable: Readable;
  /** Prints the data as they are. */
  readonly json: boolean;
  /** It ends after this many events; `undefined` for never. */
  readonly count: number | undefined;
}

/**
 * Ends with `stop`, after `count` events, or when the reader of the output has ended.
 * @throws CommandError if no agent answers at the first try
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
        // The agent has gone in the middle of a line.
      }
      if (stop.aborted) return;
      note("lost the connection to the agent; reconnecting. Events until then will be missing");
    }
    await sleep(REOPEN_MS, undefined, { signal: stop }).catch(() => {});
  }
}
