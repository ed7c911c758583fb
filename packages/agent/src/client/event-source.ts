/**
 * Reading `/v1/events`: server-sent events, as far as the agent sends them.
 * @module
 */
import type { Readable } from "node:stream";
import { readLines } from "@hearsay/terminal/lines";
import type { AgentAnswer } from "./request.ts";
import { afterPendingReads } from "./timer.ts";

/**
 * Characters of one event. The longest event is the list of all members. The limit equals
 * `MAX_ANSWER_BYTES`.
 */
const MAX_LINE_CHARS = 64 * 1024 * 1024;

/** A stream that has ended is opened again after this time. Quick for people, and no load. */
export const REOPEN_MS = 1000;

/** An agent sends a comment every 15 s on an idle stream. This is two missed comments. */
const SILENCE_MS = 30_000;

/** The connection of a stream has broken. */
export class BrokenStream extends Error {}

/** Completes a sentence about an agent whose stream is silent. */
export const SILENT: string = `has sent nothing for ${SILENCE_MS / 1000} s, and may be paused or unreachable`;

export interface SourceEvent {
  /** To go on from after it. */
  readonly id: string | undefined;
  readonly data: string;
}

/**
 * Yields each event with the latest id.
 * @param onSilence called once for each silence. The stream stays open, because a paused agent still has its events
 * @throws BrokenStream
 */
export async function* readEvents(
  { status, body }: AgentAnswer,
  onSilence: () => void = () => {},
): AsyncGenerator<SourceEvent> {
  if (status !== 200) return;
  let id: string | undefined;
  for await (const line of readLines(watchedPieces(body, onSilence), MAX_LINE_CHARS)) {
    const [, field, value = ""] = /^(\w+): (.*)$/su.exec(line ?? "") ?? [];
    if (field === "id") id = value;
    if (field === "data") yield { id, data: value };
  }
}

/** The time that the reader takes for a piece does not count as silence. */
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
