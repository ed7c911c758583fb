/**
 * The API calls that the commands make for rings, jobs, requests, presence and Serf's queries.
 * @module
 */
import { roomSchema } from "../answers/presence.ts";
import type { RoomJson } from "../answers/presence.ts";
import { answerValueSchema } from "../answers/requests.ts";
import { onceSchema, ownersSchema, workSchema } from "../answers/rings.ts";
import type { OwnersJson, WorkJson } from "../answers/rings.ts";
import { serfEventSchema } from "../answers/serf.ts";
import { anything } from "../answers/validation.ts";
import type { ValueJson } from "../http/routes/request-values.ts";
import { queryText, segment } from "./agent-client.ts";
import type { AgentClient } from "./agent-client.ts";
import type { AgentAnswer } from "./request.ts";

/**
 * The time that the client waits beyond a call's timeout. The agent reports the timeout itself well
 * before then. The value equals `ANSWER_MS`.
 */
const MARGIN_MS = 15_000;

export class HeldCalls {
  readonly #agent: AgentClient;

  constructor(agent: AgentClient) {
    this.#agent = agent;
  }

  work(): Promise<WorkJson> {
    return this.#agent.call("GET", "/v1/work", workSchema);
  }

  changeRing(method: "PUT" | "DELETE", ring: string, options: object = {}): Promise<unknown> {
    return this.#agent.call(method, `/v1/rings/${segment(ring)}${queryText(options)}`, anything);
  }

  owners(ring: string, key: string, count: number | undefined): Promise<OwnersJson> {
    const path = `/v1/rings/${segment(ring)}/owners/${segment(key)}${queryText({ count })}`;
    return this.#agent.call("GET", path, ownersSchema);
  }

  once(
    ring: string,
    key: string,
    query: { readonly timeoutMs: number },
  ): Promise<{ isFirst: boolean }> {
    const path = `/v1/rings/${segment(ring)}/once/${segment(key)}${queryText(query)}`;
    return this.#agent.call("POST", path, onceSchema, undefined, query.timeoutMs + MARGIN_MS);
  }

  request(
    name: string,
    query: { readonly timeoutMs: number },
    body: object | undefined,
  ): Promise<ValueJson> {
    const path = `/v1/requests/${segment(name)}${queryText(query)}`;
    return this.#agent.call("POST", path, answerValueSchema, body, query.timeoutMs + MARGIN_MS);
  }

  /** Lists the keys that are present in a room, reading all pages. */
  async present(room: string): Promise<RoomJson["present"]> {
    const all: RoomJson["present"] = [];
    let after: string | undefined;
    do {
      const path = `/v1/presence/${segment(room)}${queryText({ after })}`;
      const page = await this.#agent.call("GET", path, roomSchema);
      all.push(...page.present);
      after = page.next;
    } while (after !== undefined);
    return all;
  }

  roomChanges(room: string, stop: AbortSignal): Promise<AgentAnswer> {
    return this.#agent.stream("GET", `/v1/presence/${segment(room)}/changes`, stop);
  }

  track(
    room: string,
    key: string,
    meta: object | undefined,
    stop: AbortSignal,
  ): Promise<AgentAnswer> {
    const path = `/v1/presence/${segment(room)}/keys/${segment(key)}`;
    return this.#agent.stream("POST", path, stop, meta);
  }

  respond(id: string, payload: Uint8Array): Promise<{ name: string; bytes: number }> {
    return this.#agent.call("POST", `/v1/serf/answers/${segment(id)}`, serfEventSchema, payload);
  }
}
