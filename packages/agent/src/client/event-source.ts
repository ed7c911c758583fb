/**
 * Parses the subset of server-sent events that the agent sends, as on `/v1/events`.
 * @module
 */
import type { Readable } from "node:stream";
import { readLines } from "@hearsay/terminal/lines";
import type { AgentAnswer } from "./request.ts";
import { afterPendingReads } from "./timer.ts";

/**
 * The number of characters in one server-sent event. The longest event is the list of all members.
 * The limit equals `MAX_ANSWER_BYTES`.
 */
const MAX_LINE_CHARS = 64 * 1024 * 1024;

/**
 * The delay before a stream that has ended is reopened. It is short enough for a waiting user, and
 * causes no significant load.
 */
export const REOPEN_MS = 1000;

/**
 * The time after which a stream counts as silent. An agent sends a comment every 15 s on an idle
 * stream, so this time means two missed comments.
 */
const SILENCE_MS = 30_000;

/** The error for a stream whose connection has broken. */
export class BrokenStream extends Error {}

/** Completes a sentence about an agent whose stream is silent. */
export const SILENT: string = `has sent nothing for ${SILENCE_MS / 1000} s, and may be paused or unreachable`;

export interface SourceEvent {
  /** The id with which a client resumes the stream after this event. */
  readonly id: string | undefined;
  readonly data: string;
}

/**
 * Yields each event with the latest id.
 * @param onSilence called once for each period of silence; the stream stays open, because a paused
 * agent still has its events
 * @throws BrokenStream
 */
export async function* readEvents(
  { status, body }: AgentAnswer,
  onSilence: () => void = () => {},
): AsyncGenerator<SourceEvent> {
  if (status !== 200) return;
  let id: string | undefined;
  const pieces = watchedPieces(body, onSilence);
  for await (const line of readLines("the agent's response", pieces, MAX_LINE_CHARS)) {
    const [, field, value = ""] = /^(\w+): (.*)$/su.exec(line ?? "") ?? [];
    if (field === "id") id = value;
    if (field === "data") yield { id, data: value };
  }
}

/**
 * Yields the chunks of a body, and reports silence. The time that the consumer spends on a chunk
 * does not count as silence.
 */
export async function* watchedPieces(
  body: Readable,
  onSilence: () => void,
): AsyncGenerator<Uint8Array> {
  let cancel = afterPendingReads(SILENCE_MS, onSilence);
  try {
    for await (const piece of body) {
      cancel();
      yield piece as Uint8Array;
      cancel = afterPendingReads(SILENCE_MS, onSilence);
    }
  } catch (error) {
    throw new BrokenStream(String(error), { cause: error });
  } finally {
    cancel();
  }
}
