/**
 * The events of a stream by which a command holds something.
 * @module
 */
import { parsed } from "../answers/type-guards.ts";
import type { TypeGuard } from "../answers/type-guards.ts";
import type { AgentClient } from "./agent-client.ts";
import { readEvents } from "./event-source.ts";

/** An agent sends a comment every 15 s. After this silence, its machine may have crashed. That is three missed comments. */
const SILENCE_MS = 45_000;

/**
 * Ends when the stream does, for whatever reason, or with `stop`.
 * @throws CommandError if it cannot be opened
 */
export async function* heldEvents<Event>(
  agent: AgentClient,
  path: string,
  guard: TypeGuard<Event>,
  stop: AbortSignal,
): AsyncGenerator<Event, void> {
  const over = new AbortController();
  const end = (): void => over.abort();
  const silence = setTimeout(end, SILENCE_MS);
  stop.addEventListener("abort", end);
  try {
    const answer = await agent.stream("POST", path, over.signal);
    async function* received(): AsyncGenerator<Uint8Array> {
      try {
        for await (const piece of answer.body) {
          silence.refresh();
          yield piece;
        }
      } catch {
        // A connection that breaks is a stream that ends.
      }
    }
    for await (const { data } of readEvents({ ...answer, body: received() })) {
      const event = parsed(data, guard);
      if (event !== undefined) yield event;
    }
  } catch (error) {
    if (!stop.aborted) throw error;
  } finally {
    clearTimeout(silence);
    stop.removeEventListener("abort", end);
    end();
  }
}
