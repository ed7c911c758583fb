/**
 * Observes the program's HTTP/1 servers, and stops them when the automatic shutdown asks for it.
 * Node.js reveals a server only when it begins to listen or receives a request.
 * @module
 */
import diagnostics from "node:diagnostics_channel";
import type { ServerResponse } from "node:http";
import net from "node:net";
import type { Server, Socket } from "node:net";
import { ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import { realTime } from "./real-time.ts";

/**
 * The diagnostics channel on which Node.js publishes every request to a `node:http` or `node:https`
 * server.
 */
const REQUESTS = "http.server.request.start";
/** The diagnostics channel on which Node.js publishes every server that has begun to listen. */
const LISTENS = "tracing:net.server.listen:asyncEnd";
/** Polling is needed because no event reports that a response has sent its status line. */
const POLL_MS = 10;
/**
 * How long a stopping server keeps idle connections open, because a request may be on its way. The
 * time is counted in polls, so that a paused process still reads its connections.
 */
const GRACE_POLLS = ROUND_TRIP_MS / POLL_MS;

type HttpServer = Server & { closeIdleConnections?(): void };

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
  readonly #known = new Set<HttpServer>();
  /** The known servers that have had a request. */
  readonly #servers = new Set<HttpServer>();
  /** The latest unfinished response of each connection. */
  readonly #responses = new Map<Socket, ServerResponse | undefined>();
  #phase: "serving" | "signalled" | "stopping" | "stopped" = "serving";
  #mayClose = false;
  /** The number of connections so far. */
  #connections = 0;

  watch(): void {
    this.#phase = "serving";
    this.#mayClose = false;
    diagnostics.subscribe(REQUESTS, this.#onRequest);
    diagnostics.subscribe(LISTENS, this.#onListen);
  }

  unwatch(): void {
    diagnostics.unsubscribe(REQUESTS, this.#onRequest);
    diagnostics.unsubscribe(LISTENS, this.#onListen);
  }

  /** Whether a request can still arrive at any server. */
  get mayReceive(): boolean {
    return this.#known.size > 0;
  }

  /** Whether any server that has had a request is listening or still has connections. */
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
   * Takes no new connections, and waits up to `limitMs` until the responses to all in-flight
   * requests have sent their status line. The connections of the remaining requests and of all later
   * requests are destroyed, as if the process had exited, so that a proxy tries another instance.
   * @param mayClose false if the program may still close the servers itself, because a second
   * `server.close()` fails
   */
  async stop(limitMs: number, mayClose: boolean): Promise<void> {
    const endsAt = realTime.now() + limitMs;
    if (this.mayReceive) await this.#acceptBacklog(Math.min(limitMs, ROUND_TRIP_MS));
    if (this.#phase !== "stopped") this.#phase = "stopping";
    this.#mayClose ||= mayClose;
    for (const server of this.#known) this.#stopAccepting(server);
    for (const [, response] of this.#unanswered) response.setHeader("Connection", "close");
    for (let polls = 0; realTime.now() < endsAt; polls++) {
      // The primary process may still hand a connection to a worker, which has to hand it back.
      const needsGrace = this.mayReceive || (this.hasClosedAny && isWorker());
      if (!this.isBusy && (!needsGrace || polls >= GRACE_POLLS)) break;
      await new Promise((resolve) => realTime.setTimeout(resolve, POLL_MS));
    }
    this.#phase = "stopped";
    for (const [socket] of this.#unanswered) socket.destroy();
    for (const server of this.#known) if (!server.listening) server.closeIdleConnections?.();
  }

  get #unanswered(): [Socket, ServerResponse][] {
    return [...this.#responses].flatMap(([socket, response]) =>
      response?.headersSent === false && !socket.destroyed ? [[socket, response]] : [],
    );
  }

  /**
   * Waits for an event-loop iteration without a new connection, because the kernel resets the
   * connections that are still queued when a server stops listening.
   */
  async #acceptBacklog(limitMs: number): Promise<void> {
    const endsAt = realTime.now() + limitMs;
    // The first callback may run before the event loop has polled again.
    await nextIteration();
    for (let seen = -1; seen !== this.#connections && realTime.now() < endsAt;) {
      seen = this.#connections;
      await nextIteration();
    }
  }

  #stopAccepting(server: Server): void {
    if (!server.listening) return;
    if (!this.#mayClose) return declineInWorker(server);
    this.hasClosedAny = true;
    // The `close` of an HTTP server would also reset the connections that it has not read yet.
    net.Server.prototype.close.call(server);
  }

  #add(server: Server): void {
    if (this.#known.has(server)) return;
    this.#known.add(server);
    const count = (): void => void this.#connections++;
    server.on("connection", count).once("close", () => {
      server.off("connection", count);
      this.#known.delete(server);
      this.#servers.delete(server);
    });
    if (this.#phase === "stopping" || this.#phase === "stopped") this.#stopAccepting(server);
  }

  readonly #onListen = (message: unknown): void => {
    const { server } = message as { readonly server: HttpServer };
    // The server has not emitted `listening` yet, so it is too early to stop it.
    if (server.closeIdleConnections !== undefined)
      server.once("listening", () => this.#add(server));
  };

  readonly #onRequest = (message: unknown): void => {
    const { server, socket, response } = message as RequestStart;
    if (!(server instanceof net.Server)) return;
    this.requests++;
    this.#add(server);
    if (!this.#responses.has(socket)) socket.once("close", () => this.#responses.delete(socket));
    this.#servers.add(server);
    this.#responses.set(socket, response);
    response.on("finish", () => {
      if (this.#responses.get(socket) === response) this.#responses.set(socket, undefined);
    });
    if (this.#phase === "serving") return;
    if (this.#phase === "stopped") socket.destroy();
    else if (this.#phase === "stopping" || !server.listening) {
      response.setHeader("Connection", "close");
    }
  };
}

/** Makes the primary process of `node:cluster` give new connections to the other workers. */
function declineInWorker(server: Server): void {
  const { maxConnections } = server;
  if (!isWorker() || maxConnections === 0) return;
  server.maxConnections = 0;
  // A worker that accepts connections itself, as on Windows, can only drop them.
  server.once("drop", () => (server.maxConnections = maxConnections));
}

function isWorker(): boolean {
  return (process.getBuiltinModule("node:cluster") as { isWorker?: boolean }).isWorker === true;
}

function nextIteration(): Promise<void> {
  return new Promise((resolve) => realTime.setImmediate(resolve));
}
