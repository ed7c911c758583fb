/**
 * Streams the agent's events and reconnects automatically. It uses `fetch`, because an
 * `EventSource` cannot send a token.
 *
 *     connecting ──▶ live ──▶ stale ──▶ connecting …    no data for 20 s, or the stream has ended
 *          └──▶ locked                                  the token is missing or wrong
 *
 * @module
 */
import type { EventJson } from "../../../agent/src/answers/events.ts";
import { ask, TokenNeeded } from "./api.ts";

export type FeedState = "connecting" | "live" | "stale" | "locked";

export interface FeedNeeds {
  onEvent(event: EventJson): void;
  /** @param failure the reason why a connection could not be opened */
  onState(state: FeedState, failure?: string): void;
  /** Called when an event or a keep-alive comment arrives. */
  onSign(): void;
}

/** The agent sends a keep-alive comment every 15 s. The other 5 s are a safety margin. */
const SILENCE_MS = 20_000;
/**
 * The backoff between reconnection attempts. It is short so that a restarted agent appears within
 * seconds.
 */
const FIRST_WAIT_MS = 500;
const MAX_WAIT_MS = 2000;

export class EventFeed {
  readonly #needs: FeedNeeds;
  #wait = FIRST_WAIT_MS;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #request: AbortController | undefined;

  constructor(needs: FeedNeeds) {
    this.#needs = needs;
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#request?.abort();
    this.#request = undefined;
  }

  /** Connects, after closing any earlier connection. */
  open(): void {
    this.close();
    const request = new AbortController();
    this.#request = request;
    void this.#run(request);
  }

  async #run(request: AbortController): Promise<void> {
    const { signal } = request;
    let isSilent = false;
    let isLive = false;
    const quiet = (): void => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => {
        isSilent = true;
        request.abort();
      }, SILENCE_MS);
    };
    let isLocked = false;
    let failure: string | undefined;
    try {
      quiet();
      const response = await ask("v1/events", { signal });
      this.#needs.onState("live");
      isLive = true;
      this.#wait = FIRST_WAIT_MS;
      const reader = (response.body as ReadableStream<Uint8Array>).getReader();
      const decoder = new TextDecoder();
      let text = "";
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        quiet();
        this.#needs.onSign();
        const frames = (text + decoder.decode(part.value, { stream: true })).split("\n\n");
        text = frames.pop() ?? "";
        for (const frame of frames) this.#take(frame);
      }
    } catch (error) {
      isLocked = error instanceof TokenNeeded;
      if (!isLive && !isSilent) failure = (error as Error).message;
    }
    if (this.#request !== request) return;
    clearTimeout(this.#timer);
    // The end of a stream also shows that the agent was alive until now.
    if (isLive && !isSilent) this.#needs.onSign();
    if (isLocked) return this.#needs.onState("locked");
    this.#needs.onState("stale", failure);
    this.#timer = setTimeout(() => this.open(), this.#wait);
    this.#wait = Math.min(2 * this.#wait, MAX_WAIT_MS);
  }

  #take(frame: string): void {
    const data = /^data: (.*)$/mu.exec(frame)?.[1];
    if (data !== undefined) this.#needs.onEvent(JSON.parse(data) as EventJson);
  }
}
