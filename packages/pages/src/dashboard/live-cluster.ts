/**
 * Keeps a `Cluster` synchronized with the agent's view, and reports when the page must be redrawn.
 *
 *     v1/events ────────────────────────────────▶ Cluster ──▶ draw, at most once per frame,
 *     v1/self, v1/members, v1/history ────────────┘           and every second, to update times
 *       when the event stream starts, and every minute
 *
 * @module
 */
import type { EventJson } from "../../../agent/src/answers/events.ts";
import type { MemberJson } from "../../../agent/src/answers/members.ts";
import type { HistoryJson } from "../../../agent/src/http/dashboard/history-routes.ts";
import { askJson } from "./api.ts";
import { Cluster } from "./cluster.ts";
import { EventFeed } from "./event-feed.ts";
import type { FeedState } from "./event-feed.ts";

/** The periodic refresh is only a fallback, because events deliver the changes. */
const REFRESH_MS = 60_000;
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
    onState: (state) => {
      this.state = state;
      this.#draw();
    },
    onSign: () => {
      this.seenAt = this.cluster.now;
    },
  });
  state: FeedState = "connecting";
  /** The name of the agent's node, or `undefined` before the first response. */
  observer: string | undefined;
  /** The time at which the agent last sent data, by the agent's clock. */
  seenAt: number = this.cluster.now;
  #isDrawing = false;
  #soon: ReturnType<typeof setTimeout> | undefined;
  #onDraw: () => void = () => {};

  /** @returns a function that stops the updates */
  run(onDraw: () => void): () => void {
    this.#onDraw = onDraw;
    this.feed.open();
    const tick = setInterval(() => this.#draw(), TICK_MS);
    const refresh = setInterval(() => this.#refresh(), REFRESH_MS);
    return () => {
      clearInterval(tick);
      clearInterval(refresh);
      clearTimeout(this.#soon);
      this.feed.close();
    };
  }

  #draw(): void {
    if (this.#isDrawing) return;
    this.#isDrawing = true;
    requestAnimationFrame(() => {
      this.#isDrawing = false;
      this.#onDraw();
    });
  }

  #refreshSoon(): void {
    this.#soon ??= setTimeout(() => {
      this.#soon = undefined;
      // Skip the member list, because it is the largest response and the events keep it up to date.
      this.#readHistory().catch(() => {});
    }, SOON_MS);
  }

  #refresh(): void {
    // The event feed already shows whether the agent answers.
    this.#read().catch(() => {});
  }

  async #read(): Promise<void> {
    // Send the requests sequentially, so that the agent can serve its peers between the responses.
    const self = await askJson<MemberJson>("v1/self");
    const before = new Map(this.cluster.members);
    const { members } = await askJson<{ members: MemberJson[] }>("v1/members");
    this.cluster.takeMembers(members, before);
    await this.#readHistory();
    this.observer = self.name;
    this.#draw();
  }

  async #readHistory(): Promise<void> {
    this.cluster.takeHistory(await askJson<HistoryJson>("v1/history"));
    this.#draw();
  }
}
