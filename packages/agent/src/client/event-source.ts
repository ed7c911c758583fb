/**
 * Reading `/v1/events`: server-sent events, as far as the agent sends them.
 * @module
 */
import { readLines } from "@hearsay/terminal/lines";

/**
 * Characters of one event. The longest event is the list of all members. The limit equals
 * `MAX_ANSWER_BYTES`.
 */
const MAX_LINE_CHARS = 64 * 1024 * 1024;

/** A stream that has ended is opened again after this time. Quick for people, and no load. */
export const REOPEN_MS = 1000;

export interface SourceEvent {
  /** To go on from after it. */
  readonly id: string | undefined;
  readonly data: string;
}

/** Each event, with the last id that there was. */
export async function* readEvents({
  status,
  body,
}: {
  readonly status: number;
  readonly body: AsyncIterable<Uint8Array>;
}): AsyncGenerator<SourceEvent> {
  if (status !== 200) return;
  let id: string | undefined;
  for await (const line of readLines(body, MAX_LINE_CHARS)) {
    const [, field, value = ""] = /^(\w+): (.*)$/su.exec(line ?? "") ?? [];
    if (field === "id") id = value;
    if (field === "data") yield { id, data: value };
  }
}
