/**
 * Coordinates the shared node with the program's HTTP servers at a signal. If the program handles the signal, the node stays open while
 * the servers finish their requests. Otherwise the servers stop listening when the adapters have closed, so that clients try another
 * instance while the node leaves the cluster.
 * @see docs/decisions/0088-the-shared-node-waits-for-http-servers.md
 * @module
 */
import type { ServerResponse } from "node:http";
import type { Server } from "node:net";
import { diagnostics, net } from "./builtins.ts";

/** Node.js publishes every request of `node:http` and `node:https` here, with its server. */
const REQUESTS = "http.server.request.start";
/** The same share of `closeTimeoutMs` as `close()` gives to handlers and hooks. */
const DRAIN_SHARE = 5 / 8;

export class ServerDrain {
  readonly #closeTimeoutMs: number;
  /** Servers that have received a request, and have not emitted `close`. */
  readonly #servers = new Set<Server>();
  #wait: { readonly from: number; readonly done: () => void } | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isTerminating = false;
  #isRefusing = false;

  constructor(closeTimeoutMs: number) {
    this.#closeTimeoutMs = closeTimeoutMs;
    diagnostics().subscribe(REQUESTS, this.#onRequest);
  }

  /** The time that is left for `close()`. The wait counts against it, because platforms count their grace period from the signal. */
  get leftMs(): number {
    const waitedMs = this.#wait === undefined ? 0 : performance.now() - this.#wait.from;
    // A blocked event loop can delay the timer, and the node still needs time to leave.
    return Math.round(this.#closeTimeoutMs - Math.min(waitedMs, this.#limitMs));
  }

  /** Calls `done` when all servers have closed, or at the time limit. Returns false, and never calls `done`, if no server is open. */
  wait(done: () => void): boolean {
    if (this.#servers.size === 0) return false;
    this.#wait ??= { from: performance.now(), done };
    this.#timer ??= setTimeout(done, this.#limitMs);
    return true;
  }

  /** The program has no listener for the signal, so the process will terminate when the node has closed. */
  expectTermination(): void {
    this.#isTerminating = true;
  }

  /** Called after all other hooks of the node, one of which may close the servers itself. */
  afterHooks(): void {
    this.#isRefusing = this.#isTerminating;
    if (!this.#isRefusing) return;
    for (const server of this.#servers) this.#refuse(server);
  }

  /** Called when the node has stopped. */
  end(): void {
    clearTimeout(this.#timer);
    diagnostics().unsubscribe(REQUESTS, this.#onRequest);
    this.#wait = undefined;
  }

  get #limitMs(): number {
    return DRAIN_SHARE * this.#closeTimeoutMs;
  }

  #refuse(server: Server): void {
    if (!server.listening) return;
    server.close();
    // Keeps the process alive in the server's place, so that the signal still decides its exit status.
    setTimeout(() => {}, 2 * this.#closeTimeoutMs);
  }

  readonly #onRequest = (message: unknown): void => {
    const { server, response } = message as { server?: unknown; response: ServerResponse };
    if (!(server instanceof net().Server)) return;
    if (this.#isRefusing) this.#refuse(server);
    // `server.close()` ends only idle connections, so a busy connection would outlast the node.
    const isEnding = this.#isRefusing || this.#wait !== undefined;
    if (isEnding && !server.listening) response.shouldKeepAlive = false;
    if (this.#servers.has(server)) return;
    this.#servers.add(server);
    server.once("close", () => {
      this.#servers.delete(server);
      if (this.#servers.size === 0) this.#wait?.done();
    });
  };
}
