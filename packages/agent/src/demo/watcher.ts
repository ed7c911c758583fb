/**
 * Reads one agent's view from its API. The watcher streams the agent's events and the demo's topic,
 * and polls the full member list.
 *
 * Events deliver every change immediately. Polling is needed because no event reports that a
 * long-departed member has been forgotten.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { aggregateEventSchema } from "../answers/aggregates.ts";
import type { AggregateJson } from "../answers/aggregates.ts";
import { eventSchema } from "../answers/events.ts";
import { mapChangeSchema } from "../answers/maps.ts";
import type { MapChangeJson } from "../answers/maps.ts";
import { membersSchema } from "../answers/members.ts";
import type { MemberJson } from "../answers/members.ts";
import { stateChangeSchema } from "../answers/state.ts";
import type { StateChangeJson } from "../answers/state.ts";
import { topicMessageSchema } from "../answers/topics.ts";
import { matches, parsed } from "../answers/validation.ts";
import { readEvents } from "../client/event-source.ts";
import { jsonOf, request } from "../client/request.ts";
import { DEMO_TOPIC } from "./greetings.ts";
import { DEMO_MAP } from "./shared-map.ts";
import { DEMO_KEY } from "./shared-state.ts";

export interface WatcherListener {
  member(member: MemberJson): void;
  members(members: readonly MemberJson[]): void;
  /** Receives the aggregated memory usage of all processes. */
  memory(result: AggregateJson): void;
  /** Receives a message that a node published on the demo's topic. */
  greeting(text: string): void;
  /** Receives a change of the demo's map at this agent, or the map's initial contents. */
  change(change: MapChangeJson): void;
  /** Receives a change of a member's state at this agent, or the initial state of all members. */
  stateChange(change: StateChangeJson): void;
}

/** These intervals are short enough to look immediate, and cause little load with 25 agents. */
const LIST_INTERVAL_MS = 1000;
const LIST_TIMEOUT_MS = 3000;
/** The delay before a broken stream is reopened. */
const RETRY_MS = 500;

export class Watcher {
  /** The address of the agent's API, as `host:port`. */
  readonly #http: string;
  readonly #listener: WatcherListener;
  readonly #stop = new AbortController();
  #timer: NodeJS.Timeout | undefined;

  constructor(http: string, listener: WatcherListener) {
    this.#http = http;
    this.#listener = listener;
    void this.#follow(`topics/${DEMO_TOPIC}/messages`, (data) => this.#takeMessage(data));
    void this.#follow("aggregates/rss/results", (data) => this.#takeResult(data));
    void this.#follow(`maps/${DEMO_MAP}/changes`, (data) => this.#takeChange(data));
    void this.#follow(`state/changes?key=${DEMO_KEY}`, (data) => this.#takeState(data));
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#stop.abort();
  }

  async #follow(path: string, take: (data: string) => void): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      try {
        const answer = await request(this.#http, {
          method: "GET",
          path: `/v1/${path}`,
          limit: signal,
        });
        for await (const { data } of readEvents(answer)) take(data);
      } catch {
        // The agent has exited or is shutting down. The code that started the agent notices this
        // and stops the watcher.
      }
      await sleep(RETRY_MS);
    }
  }

  #takeChange(data: string): void {
    const change = parsed(data, mapChangeSchema);
    if (change !== undefined) this.#listener.change(change);
  }

  #takeState(data: string): void {
    const change = parsed(data, stateChangeSchema);
    if (change !== undefined) this.#listener.stateChange(change);
  }

  /**
   * Starts following the members. This waits until the topic is open, because the demo publishes as
   * soon as all agents agree on the members.
   */
  #followMembers(): void {
    if (this.#timer !== undefined || this.#stop.signal.aborted) return;
    void this.#follow("events", (data) => this.#takeEvent(data));
    this.#timer = setTimeout(() => void this.#list(), LIST_INTERVAL_MS);
  }

  #takeMessage(data: string): void {
    this.#followMembers();
    const message = parsed(data, topicMessageSchema);
    if (message?.type !== "message") return;
    this.#listener.greeting(Buffer.from(message.payload, "base64").toString());
  }

  #takeResult(data: string): void {
    const event = parsed(data, aggregateEventSchema);
    if (event?.type === "result") this.#listener.memory(event);
  }

  #takeEvent(data: string): void {
    const event = parsed(data, eventSchema);
    if (event?.type === "members") this.#listener.members(event.members);
    else if (event !== undefined && "member" in event && event.type !== "conflict") {
      this.#listener.member(event.member);
    }
  }

  async #list(): Promise<void> {
    try {
      const bound = AbortSignal.timeout(LIST_TIMEOUT_MS);
      const signal = AbortSignal.any([this.#stop.signal, bound]);
      const answer = await request(this.#http, {
        method: "GET",
        path: "/v1/members",
        limit: signal,
      });
      const list = await jsonOf(answer);
      if (matches(list, membersSchema) && !this.#stop.signal.aborted)
        this.#listener.members(list.members);
    } catch {
      // The agent is paused or has exited. The next poll tries again.
    }
    if (this.#stop.signal.aborted) return;
    this.#timer = setTimeout(() => void this.#list(), LIST_INTERVAL_MS);
  }
}
