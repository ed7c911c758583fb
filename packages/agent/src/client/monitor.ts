/**
 * Prints a line for each event of an agent, and for each Serf event and query, until the command is
 * stopped.
 *
 *     connect ──▶ follow ──▶ the stream ends: wait, reconnect, and resume after the last event
 *        └──▶ no response to the first attempt: an error
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { written } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { eventSchema } from "../answers/events.ts";
import { parsed } from "../answers/validation.ts";
import { eventLine } from "../output/event-line.ts";
import { serfNoticeLine } from "../output/held-lines.ts";
import type { AgentClient } from "./agent-client.ts";
import { readEvents, REOPEN_MS, SILENT } from "./event-source.ts";
import type { AgentAnswer } from "./request.ts";

/**
 * The error codes of servers without Serf events: a program's `createHandler`, and an agent in the
 * cluster of another application.
 */
const WITHOUT_SERF: ReadonlySet<unknown> = new Set(["ERR_NOT_FOUND", "ERR_STATE"]);

/**
 * Prints events until `stop` is aborted, or until the reader of the output has exited.
 * @throws CommandError if no agent responds to the first attempt
 */
export async function runMonitor(
  client: AgentClient,
  json: boolean,
  terminal: Terminal,
  stop: AbortSignal,
): Promise<void> {
  const note = (text: string): void => void terminal.stderr.write(`hearsay: ${text}\n`);
  const onSilence = (): void => note(`the agent at ${client.at} ${SILENT}; waiting`);
  let isFollowing = false;
  let lastId: string | undefined;
  for (let isFirst = true; !stop.aborted; isFirst = false) {
    const over = new AbortController();
    const end = (): void => over.abort();
    stop.addEventListener("abort", end);
    try {
      const answer = await client.events(over.signal, lastId);
      isFollowing = true;
      const serf = await client.stream("GET", "/v1/serf/events", over.signal).catch((error) => {
        const { cause, message } = error as Error;
        if (!stop.aborted && !WITHOUT_SERF.has(cause))
          note(`cannot receive Serf events: ${message}`);
      });
      if (serf !== undefined) void showSerf(serf, json, terminal).then((isRead) => isRead || end());
      for await (const { id, data } of readEvents(answer, onSilence)) {
        lastId = id;
        const line = json ? data : readable(data);
        if (line !== undefined && !(await written(terminal.stdout, `${line}\n`))) return;
      }
    } catch (error) {
      if (over.signal.aborted) return;
      if (isFirst && !isFollowing) throw error;
    } finally {
      stop.removeEventListener("abort", end);
      end();
    }
    if (isFollowing) note(`lost the connection to the agent at ${client.at}; reconnecting`);
    isFollowing = false;
    await sleep(REOPEN_MS, undefined, { signal: stop }).catch(() => {});
  }
}

/** @returns false if the reader of the output has exited */
async function showSerf(answer: AgentAnswer, json: boolean, terminal: Terminal): Promise<boolean> {
  try {
    for await (const { data } of readEvents(answer)) {
      const line = serfNoticeLine(data);
      if (line === undefined) continue;
      if (!(await written(terminal.stdout, `${json ? data : line}\n`))) return false;
    }
  } catch {
    // If the agent is lost, the main event stream also ends, and reports the loss.
  }
  return true;
}

/**
 * Formats an event. Returns `undefined` for an unknown event, because a newer agent may send types
 * that this version does not know.
 */
function readable(data: string): string | undefined {
  const event = parsed(data, eventSchema);
  return event && eventLine(event);
}
