/**
 * The API clients that handle requests. The node has a handler for a request name while at least
 * one client is connected for that name.
 *
 *     node.handle ──▶ the client with the fewest open requests ──▶ its response, by request id
 *
 * @module
 */
import { randomUUID } from "node:crypto";
import type { HearsayNode, ReceivedRequest } from "hearsay";
import { waitFor } from "hearsay/internal";
import type { HandlerEventJson } from "../../answers/requests.ts";
import { ApiError } from "../server/errors.ts";
import type { Feed } from "../server/feed.ts";
import { valueJson } from "./request-values.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

/**
 * The maximum number of unanswered requests per API client. Further requests fail with
 * `ERR_HANDLER`.
 */
const MAX_OPEN_REQUESTS = 1024;

interface Client {
  readonly feed: Feed<HandlerEventJson>;
  /** The ids of the requests that the client has not answered yet. */
  readonly open: Set<string>;
}

interface OpenRequest {
  resolve(answer: unknown): void;
  reject(error: Error): void;
}

export class ClientHandlers {
  readonly #node: Pick<HearsayNode, "handle">;
  readonly #byName = new Map<string, { readonly clients: Set<Client>; remove(): void }>();
  readonly #open = new Map<string, OpenRequest>();

  constructor(node: Pick<HearsayNode, "handle">) {
    this.#node = node;
  }

  /** @throws HearsayError `ERR_OPTION` */
  add(name: string, feed: Feed<HandlerEventJson>): void {
    const { clients, remove } = this.#byName.get(name) ?? this.#handle(name);
    const client: Client = { feed, open: new Set() };
    clients.add(client);
    feed.onEnd(() => {
      clients.delete(client);
      const gone = new Error(
        "the client that was handling the request disconnected from its agent",
      );
      for (const id of client.open) this.#open.get(id)?.reject(gone);
      if (clients.size > 0) return;
      this.#byName.delete(name);
      remove();
    });
  }

  /**
   * Removes a pending request and returns it, so that the caller can settle it.
   * @throws ApiError `ERR_NOT_FOUND`
   */
  take(id: string): OpenRequest {
    const request = this.#open.get(id);
    this.#open.delete(id);
    if (request !== undefined) return request;
    const message =
      "no request with this id is pending on this agent: it was already answered, was cancelled, or timed out";
    throw new ApiError("ERR_NOT_FOUND", message);
  }

  #handle(name: string): { readonly clients: Set<Client>; remove(): void } {
    const clients = new Set<Client>();
    const remove = this.#node.handle(name, (value, request) => this.#pass(clients, value, request));
    this.#byName.set(name, { clients, remove });
    return { clients, remove };
  }

  async #pass(clients: Set<Client>, value: unknown, request: ReceivedRequest): Promise<unknown> {
    if (isTurnOver()) await nextTurn();
    if (request.signal.aborted) return undefined;
    const [client] = [...clients]
      .filter(({ feed, open }) => !feed.isFull && open.size < MAX_OPEN_REQUESTS)
      .toSorted((a, b) => a.open.size - b.open.size);
    if (client === undefined)
      throw new Error("the clients of the receiving agent have too many pending requests");
    // Move the client to the end of the set, so that equally busy clients are chosen in rotation.
    clients.delete(client);
    clients.add(client);
    const { from, key = null, isRetry, signal } = request;
    const id = randomUUID();
    client.open.add(id);
    try {
      return await waitFor(
        (waiter) => {
          this.#open.set(id, waiter);
          client.feed.push({ type: "request", id, from, key, isRetry, ...valueJson(value) });
        },
        { signal },
      );
    } catch (error) {
      if (!signal.aborted) throw error;
      client.feed.push({ type: "cancelled", id });
      return undefined;
    } finally {
      client.open.delete(id);
      this.#open.delete(id);
    }
  }
}
