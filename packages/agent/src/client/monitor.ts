/**
 * Prints a line for each event of an agent, until it is stopped.
 *
 *     connect ──▶ follow ──▶ the stream ends: wait, connect again and go on after the last event, ...
 *        └──▶ no answer the first time: an error
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { written } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { isEvent } from "../answers/events.ts";
import { parsed } from "../answers/form.ts";
import { eventLine, hasLine } from "../output/event-line.ts";
import type { AgentClient } from "./agent-client.ts";
import { readEvents } from "./event-source.ts";

/** A stream that ended is opened again after this time. */
const RETRY_MS = 1000;

/**
 * Ends with `stop`, or when the reader of the output has ended.
 * @throws CommandError if no agent answers at the first try
 */
export async function runMonitor(
  client: AgentClient,
  json: boolean,
  terminal: Terminal,
  stop: AbortSignal,
): Promise<void> {
  const note = (text: string): void => void terminal.stderr.write(`hearsay: ${text}\n`);
  let isFollowing = false;
  let lastId: string | undefined;
  for (let isFirst = true; !stop.aborted; isFirst = false) {
    try {
      const answer = await client.events(stop, lastId);
      isFollowing = true;
      for await (const { id, data } of readEvents(answer)) {
        lastId = id;
        const line = json ? data : readable(data);
        if (line !== undefined && !(await written(terminal.stdout, `${line}\n`))) return;
      }
    } catch (error) {
      if (stop.aborted) return;
      if (isFirst && !isFollowing) throw error;
    }
    if (isFollowing) note(`the agent at ${client.at} is gone; waiting for one`);
    isFollowing = false;
    await sleep(RETRY_MS, undefined, { signal: stop }).catch(() => {});
  }
}

/** Nothing for unknown events: a newer agent may send types that this version does not know. */
function readable(data: string): string | undefined {
  const event = parsed(data, isEvent);
  return event && hasLine(event) ? eventLine(event) : undefined;
}
