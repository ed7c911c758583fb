/**
 * Keeps a `Cluster` synchronized with the agent's view, and reports when the page must be redrawn.
 *
 *     v1/events ────────────────────────────────▶ Cluster ──▶ draw, at most once per frame,
 *     v1/self, v1/members, v1/history ────────────┘           and every second, to update times
 *       when the event stream starts, and when the counts of v1/dashboard/status differ
 *
 * The status is polled. It also shows within seconds that an agent is paused or cut off, while the
 * event stream would only be quiet.
 *
 * @module
 */
import type { EventJson } from "../../../agent/src/answers/events.ts";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { StatusJson } from "../../../agent/src/http/dashboard/dashboard-status.ts";
import type { HistoryJson } from "../../../agent/src/http/dashboard/history-routes.ts";
import { askJson, TokenNeeded } from "./api.ts";
import type { Asking } from "./api.ts";
import { Cluster } from "./cluster.ts";
import { EventFeed } from "./event-feed.ts";
import type { FeedState } from "./event-feed.ts";
import { HOST } from "./host.ts";

/** The pause between two requests for the status. */
const STATUS_MS = 2000;
/** The view counts as stale if the status takes longer. */
const STATUS_TIMEOUT_MS = 3000;
/** The page shows times in seconds. */
const TICK_MS = 1000;
/** The delay before the history is read, because many members often join or leave at once. */
const SOON_MS = 500;
/** The events that change the 24-hour history. */
const CHANGES: Readonly<Partial<Record<EventJson["type"], true>>> = {
  join: true,
  leave: true,
  fail: true,
};

export class LiveCluster {
  readonly cluster: Cluster = new Cluster();
  readonly feed: EventFeed = new EventFeed({
    onEvent: (event) => {
      this.cluster.take(event);
      if (event.type === "members") this.#refresh();
      else if (event.type in CHANGES) this.#refreshSoon();
      this.#draw();
    },
    onState: (state, failure) => {
      this.#feedState = state;
      this.failure = failure;
      this.#draw();
    },
    onSign: () => {
      this.seenAt = this.cluster.now;
    },
  });
  /** The name of the agent's node, or `undefined` before the first response. */
  observer: string | undefined;
  /** The time at which the agent last sent data, by the agent's clock. */
  seenAt: number = this.cluster.now;
  /** The reason why the view is stale, if it is known. */
  failure: string | undefined;
  #feedState: FeedState = "connecting";
  /** The request for the lists that is in flight. */
  #reading: AbortController | undefined;
  /** Whether a request for the lists has failed, and must be repeated. */
  #isIncomplete = false;
  #isDrawing = false;
  #soon: ReturnType<typeof setTimeout> | undefined;
  #onDraw: () => void = () => {};

  get state(): FeedState {
    return this.#feedState === "live" && this.failure !== undefined ? "stale" : this.#feedState;
  }

  /** @returns a function that stops the updates */
  run(onDraw: () => void): () => void {
    this.#onDraw = onDraw;
    this.feed.open();
    const tick = setInterval(() => this.#draw(), TICK_MS);
    const ended = new AbortController();
    void this.#pollStatus(ended.signal);
    return () => {
      clearInterval(tick);
      clearTimeout(this.#soon);
      ended.abort();
      this.#reading?.abort();
      this.feed.close();
    };
  }

  #draw(): void {
    // A tab in the background gets no frames, but its title is visible.
    if (document.hidden) return this.#onDraw();
    if (this.#isDrawing) return;
    this.#isDrawing = true;
    requestAnimationFrame(() => {
      this.#isDrawing = false;
      this.#onDraw();
    });
  }

  async #pollStatus(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#feedState === "live") {
        await askJson<StatusJson>("v1/dashboard/status", { signal, timeoutMs: STATUS_TIMEOUT_MS })
          .then((status) => this.#takeStatus(status))
          .catch((error: Error) => signal.aborted || this.#fail(error));
        this.#draw();
      }
      await new Promise((resolve) => setTimeout(resolve, STATUS_MS));
    }
  }

  #takeStatus({ name, counts }: StatusJson): void {
    if (this.#feedState !== "live") return;
    if (!this.#isIncomplete) {
      this.failure = undefined;
      this.seenAt = this.cluster.now;
    }
    if (this.#reading !== undefined) return;
    // The demo has replaced a paused agent. Elsewhere, another name means a load balancer.
    if (name !== this.observer && HOST === "demo") this.feed.open();
    else if (this.#isIncomplete || (name === this.observer && !this.cluster.hasCounts(counts)))
      this.#refresh();
  }

  #fail(error: Error): void {
    if (error instanceof TokenNeeded) this.feed.open();
    else if (this.#feedState === "live") this.failure = error.message;
    this.#draw();
  }

  #refreshSoon(): void {
    this.#soon ??= setTimeout(() => {
      this.#soon = undefined;
      // Skip the member list, because it is the largest response and the events keep it up to date.
      this.#readHistory({}).catch(() => (this.#isIncomplete = true));
    }, SOON_MS);
  }

  #refresh(): void {
    // An earlier request may have gone to another agent of the demo.
    this.#reading?.abort();
    const reading = (this.#reading = new AbortController());
    const { signal } = reading;
    this.#read({ signal })
      .catch((error: Error) => {
        if (signal.aborted) return;
        this.#isIncomplete = true;
        this.#fail(error);
      })
      .finally(() => {
        if (this.#reading === reading) this.#reading = undefined;
      });
  }

  async #read(asking: Asking): Promise<void> {
    // Send the requests sequentially, so that the agent can serve its peers between the responses.
    const self = await askJson<MemberJson>("v1/self", asking);
    const before = new Map(this.cluster.members);
    const { members } = await askJson<{ members: MemberJson[] }>("v1/members", asking);
    this.cluster.takeMembers(members, before);
    await this.#readHistory(asking);
    this.observer = self.name;
    this.#isIncomplete = false;
    if (this.#feedState === "live") this.failure = undefined;
    this.#draw();
  }

  async #readHistory(asking: Asking): Promise<void> {
    this.cluster.takeHistory(await askJson<HistoryJson>("v1/history", asking));
    this.#draw();
  }
}
