/**
 * Observes the program's HTTP/1 servers, and stops them when the automatic shutdown asks for it.
 * Node.js reveals a server only when it receives its first request.
 * @module
 */
import diagnostics from "node:diagnostics_channel";
import type { ServerResponse } from "node:http";
import net from "node:net";
import type { Server, Socket } from "node:net";
import { realTime } from "../../runtime/platform/real-time.ts";

/**
 * The diagnostics channel on which Node.js publishes every request to a `node:http` or `node:https`
 * server.
 */
const REQUESTS = "http.server.request.start";
/** Polling is needed because no event reports that a response has sent its status line. */
const POLL_MS = 10;

interface RequestStart {
  readonly server?: unknown;
  readonly socket: Socket;
  readonly response: ServerResponse;
}

export class HttpServers {
  /** The number of requests so far. */
  requests = 0;
  /** Whether `stop` has closed a server, which would otherwise keep the process alive. */
  hasClosedAny = false;
  /** Servers that have not emitted `close`. */
  readonly #servers = new Set<Server>();
  /** The latest unfinished response of each connection. */
  readonly #responses = new Map<Socket, ServerResponse | undefined>();
  #phase: "serving" | "signalled" | "stopping" | "stopped" = "serving";
  #mayClose = false;

  watch(): void {
    this.#phase = "serving";
    this.#mayClose = false;
    diagnostics.subscribe(REQUESTS, this.#onRequest);
  }

  unwatch(): void {
    diagnostics.unsubscribe(REQUESTS, this.#onRequest);
  }

  /** Whether any server is listening or still has connections. */
  get isOpen(): boolean {
    return this.#servers.size > 0;
  }

  get isListening(): boolean {
    return [...this.#servers].some(({ listening }) => listening);
  }

  /** Whether the response to any request has not yet sent its status line. */
  get isBusy(): boolean {
    return this.#unanswered.length > 0;
  }

  /**
   * After this call, a closed server turns off keep-alive on its remaining connections.
   * `server.close()` alone ends only idle connections.
   */
  expectClose(): void {
    if (this.#phase === "serving") this.#phase = "signalled";
  }

  /**
   * Waits up to `limitMs` until the responses to all in-flight requests have sent their status
   * line. The connections of the remaining requests and of all later requests are destroyed, as if
   * the process had exited, so that a proxy tries another instance.
   * @param mayClose false if the program may still close the servers itself, because a second
   * `server.close()` fails
   */
  async stop(limitMs: number, mayClose: boolean): Promise<void> {
    const endsAt = realTime.now() + limitMs;
    if (this.#phase !== "stopped") this.#phase = "stopping";
    this.#mayClose ||= mayClose;
    for (const server of this.#servers) this.#close(server);
    for (const [, response] of this.#unanswered) response.setHeader("Connection", "close");
    while (this.isBusy && realTime.now() < endsAt) {
      await new Promise((resolve) => realTime.setTimeout(resolve, POLL_MS));
    }
    this.#phase = "stopped";
    for (const [socket] of this.#unanswered) socket.destroy();
  }

  get #unanswered(): [Socket, ServerResponse][] {
    return [...this.#responses].flatMap(([socket, response]) =>
      response?.headersSent === false && !socket.destroyed ? [[socket, response]] : [],
    );
  }

  #close(server: Server): void {
    if (!this.#mayClose || !server.listening) return;
    this.hasClosedAny = true;
    server.close();
  }

  readonly #onRequest = (message: unknown): void => {
    const { server, socket, response } = message as RequestStart;
    if (!(server instanceof net.Server)) return;
    this.requests++;
    if (!this.#servers.has(server)) server.once("close", () => this.#servers.delete(server));
    if (!this.#responses.has(socket)) socket.once("close", () => this.#responses.delete(socket));
    this.#servers.add(server);
    this.#responses.set(socket, response);
    response.on("finish", () => {
      if (this.#responses.get(socket) === response) this.#responses.set(socket, undefined);
    });
    if (this.#phase === "serving") return;
    this.#close(server);
    if (this.#phase === "stopped") socket.destroy();
    else if (!server.listening) response.setHeader("Connection", "close");
  };
}
