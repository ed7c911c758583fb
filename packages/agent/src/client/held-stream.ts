/**
 * Reads the event stream that a command keeps open while it holds a resource, such as a lock.
 * @module
 */
import type * as z from "zod";
import { parsed } from "../answers/validation.ts";
import type { AgentClient } from "./agent-client.ts";
import { BrokenStream, readEvents, SILENT } from "./event-source.ts";

/**
 * Passes each event to `take`, until the stream ends or falls silent, or until `stop` is aborted.
 * @returns the reason why the stream has ended
 * @throws CommandError if the stream cannot be opened
 */
export async function followHeld<Event>(
  agent: AgentClient,
  path: string,
  schema: z.ZodType<Event>,
  stop: AbortSignal,
  take: (event: Event) => void | Promise<void>,
): Promise<string> {
  let why = `lost the connection to the agent at ${agent.at}`;
  const answer = await agent.stream("POST", path, stop).catch((error: unknown) => {
    if (!stop.aborted) throw error;
  });
  if (answer === undefined) return why;
  const giveUp = (): void => {
    why = `the agent at ${agent.at} ${SILENT}`;
    answer.body.destroy();
  };
  try {
    for await (const { data } of readEvents(answer, giveUp)) {
      const event = parsed(data, schema);
      if (event !== undefined) await take(event);
    }
  } catch (error) {
    if (!(error instanceof BrokenStream)) throw error;
  }
  return why;
}
