/**
 * Prints a line for each event of an agent until Ctrl-C, and connects again after an interruption.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { readEvents, REOPEN_MS, streamLoss } from "./event-source.ts";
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
  let left = count ?? Infinity;
  for (let isFirst = true; !stop.aborted; isFirst = false) {
    const answer = await open(stop).catch((error: unknown) => {
      if (isFirst && !stop.aborted) throw error;
    });
    if (answer !== undefined) {
      let failure: unknown;
      try {
        for await (const { data } of readEvents(answer)) {
          const shown = readable(data);
          if (shown === undefined) continue;
          if (!(await written(terminal.stdout, `${json ? data : shown.line}\n`))) return;
          if (shown.counts && --left <= 0) return;
        }
      } catch (error) {
        failure = error;
      }
      if (stop.aborted) return;
      terminal.stderr.write(`hearsay: ${streamLoss("the agent", failure)}; reconnecting\n`);
    }
    await sleep(REOPEN_MS, undefined, { signal: stop }).catch(() => {});
  }
}
