/**
 * The events of a stream by which a command holds something.
 * @module
 */
import { parsed } from "../answers/type-guards.ts";
import type { TypeGuard } from "../answers/type-guards.ts";
import type { AgentClient } from "./agent-client.ts";
import { BrokenStream, readEvents, streamLoss } from "./event-source.ts";

/**
 * Passes each event to `take`, until the stream ends or `stop` aborts.
 * @returns why the stream has ended
 * @throws CommandError if the stream cannot be opened
 */
export async function followHeld<Event>(
  agent: AgentClient,
  path: string,
  guard: TypeGuard<Event>,
  stop: AbortSignal,
  take: (event: Event) => void | Promise<void>,
): Promise<string> {
  const who = `the agent at ${agent.at}`;
  const answer = await agent.stream("POST", path, stop).catch((error: unknown) => {
    if (!stop.aborted) throw error;
  });
  if (answer === undefined) return streamLoss(who);
  try {
    for await (const { data } of readEvents(answer)) {
      const event = parsed(data, guard);
      if (event !== undefined) await take(event);
    }
    return streamLoss(who);
  } catch (error) {
    if (!(error instanceof BrokenStream)) throw error;
    return streamLoss(who, error);
  }
}
