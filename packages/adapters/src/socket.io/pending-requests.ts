/**
 * The socket.io calls that are waiting for responses from all other servers.
 *
 * Each server responds with its values and their count, which is 0 if the server lacks the
 * namespace. A request ends when the list of servers is known, and each server has responded
 * completely or is lost.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ProgramNode } from "../node/program-node.ts";

/**
 * The number of socket.io calls, such as `fetchSockets`, that can wait for other servers. Further
 * calls fail with `ERR_QUEUE_FULL`. The limit bounds memory use and is far above normal use.
 */
const MAX_PENDING_REQUESTS = 65_536;

export interface Requester {
  value(value: unknown): void;
  /** `count` is the number of values that the servers have promised. */
  end(error: Error | undefined, count: number): unknown;
}

/** A part of a server's answer. */
export type Answer =
  | { readonly type: "count"; readonly id: number; readonly count: number }
  | { readonly type: "value"; readonly id: number; readonly value?: unknown }
  | { readonly type: "failure"; readonly id: number; readonly words: string };

interface PendingRequest {
  readonly requester: Requester;
  readonly cancel: () => void;
  /** The servers whose answer is not complete. */
  readonly awaited: Map<string, { count: number | undefined; values: number }>;
  knowsServers: boolean;
  count: number;
}

export class PendingRequests {
  readonly #program: ProgramNode;
  readonly #ready: () => Promise<void>;
  readonly #open = new Map<number, PendingRequest>();
  /** The ids of the requests that are waiting until the list of servers is known. */
  readonly #awaitingServers = new Set<number>();
  #isAwaitingServers = false;
  #count = 0;

  constructor(program: ProgramNode, ready: () => Promise<void>) {
    this.#program = program;
    this.#ready = ready;
  }

  nextId(): number {
    return ++this.#count;
  }

  /** Registers a request, and returns whether the caller should send it. */
  open(id: number, servers: readonly string[], timeoutMs: number, requester: Requester): boolean {
    if (this.#open.size >= MAX_PENDING_REQUESTS) {
      const message = `${MAX_PENDING_REQUESTS} calls are already waiting for other servers: await them before you make more calls`;
      requester.end(new HearsayError("ERR_QUEUE_FULL", message), 0);
      return false;
    }
    const awaited = new Map(servers.map((server) => [server, { count: undefined, values: 0 }]));
    const cancelTimer = this.#program.platform.setTimeout(() => this.#expire(id), timeoutMs);
    const endCall = this.#program.node.addPendingCall();
    const cancel = (): void => {
      cancelTimer();
      endCall();
    };
    this.#open.set(id, { requester, cancel, awaited, knowsServers: false, count: 0 });
    this.#awaitingServers.add(id);
    if (!this.#isAwaitingServers) void this.#awaitServers();
    return true;
  }

  /**
   * Adds a new server to the requests that are still waiting for the list of servers, and returns
   * their ids. The server may have come up too late to receive those requests.
   */
  include(server: string): number[] {
    for (const id of this.#awaitingServers) {
      this.#open.get(id)?.awaited.set(server, { count: undefined, values: 0 });
    }
    return [...this.#awaitingServers];
  }

  lose(server: string): void {
    for (const [id, { awaited }] of this.#open) if (awaited.delete(server)) this.#check(id);
  }

  take(answer: Answer, server: string): void {
    const request = this.#open.get(answer.id);
    const state = request?.awaited.get(server);
    if (request === undefined || state === undefined) return;
    if (answer.type === "failure") {
      const message = `${server} cannot send its answer: ${answer.words}`;
      return this.#end(answer.id, new HearsayError("ERR_HANDLER", message, { received: server }));
    }
    if (answer.type === "value") {
      state.values++;
      request.requester.value(answer.value);
    } else if (state.count === undefined) {
      state.count = answer.count;
      request.count += answer.count;
    }
    if (state.values >= (state.count ?? Infinity)) request.awaited.delete(server);
    this.#check(answer.id);
  }

  async #awaitServers(): Promise<void> {
    this.#isAwaitingServers = true;
    await this.#ready();
    this.#isAwaitingServers = false;
    const ids = [...this.#awaitingServers];
    this.#awaitingServers.clear();
    for (const id of ids) {
      const request = this.#open.get(id);
      if (request !== undefined) request.knowsServers = true;
      this.#check(id);
    }
  }

  #check(id: number): void {
    const request = this.#open.get(id);
    if (request?.knowsServers === true && request.awaited.size === 0) this.#end(id, undefined);
  }

  #expire(id: number): void {
    const servers = [...(this.#open.get(id)?.awaited.keys() ?? [])];
    // The wording matches socket.io's own adapters, because programs compare these error messages.
    const message =
      servers.length > 0
        ? `timeout reached: missing ${servers.length} responses`
        : "timeout reached: the other servers are not known yet; await node.ready() first";
    this.#end(id, new HearsayError("ERR_TIMEOUT", message, { received: servers }));
  }

  #end(id: number, error: Error | undefined): void {
    const request = this.#open.get(id);
    this.#open.delete(id);
    this.#awaitingServers.delete(id);
    request?.cancel();
    request?.requester.end(error, request.count);
  }
}
