/**
 * Serves the API on a TCP socket.
 * @module
 */
import { createServer } from "node:http";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { CommandError } from "@hearsay/terminal";
import { formatHostPort } from "../../configuration/host-port.ts";
import type { HostPort } from "../../configuration/host-port.ts";
import { Connection } from "./connection.ts";
import { ApiError, errorAnswer } from "./errors.ts";
import { readBody, jsonAnswer } from "./exchange.ts";
import type { Answer, ApiRequest } from "./exchange.ts";
import { hasBody } from "./parameters.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

interface RequestHandler {
  /** Handles a request. The returned promise never rejects. */
  handle(request: ApiRequest): Promise<Answer> | Answer;
}

export interface HttpServer {
  /** The bound address, as `host:port`. */
  readonly address: string;
  /** Gives responses in flight `graceMs` to finish, and then closes their connections. */
  close(graceMs: number): Promise<void>;
}

/**
 * The maximum number of concurrent connections to the API, which is half of the usual limit of
 * 1,024 open files. Up to this many additional connections are refused with
 * `ERR_TOO_MANY_CONNECTIONS`, and any further connections are closed.
 */
export const MAX_CONNECTIONS = 512;
/**
 * The maximum combined size of a request's URL and headers, in bytes. A larger request is refused
 * with `ERR_HEAD_TOO_LARGE`. The limit is half of Node's default.
 */
export const MAX_HEAD_BYTES = 8 * 1024;
/**
 * A request whose headers are incomplete after this time is refused. The value is below Node's 60
 * s, so that stalled clients free their connections sooner.
 */
const HEAD_TIMEOUT_MS = 10_000;
/** The timeout for receiving a whole request. It does not limit responses, such as streams. */
const REQUEST_TIMEOUT_MS = 30_000;

/**
 * How often Node checks these two timeouts while a client is connected. The interval is a tenth of
 * the shorter timeout.
 */
const CHECK_MS = 1000;
/**
 * The check interval while no client is connected. It is Node's longer default, because each check
 * wakes the process.
 */
const IDLE_CHECK_MS = 30_000;

/** @throws CommandError if the address cannot be bound */
export async function serveHttp(api: RequestHandler, at: HostPort): Promise<HttpServer> {
  const server = createServer({
    maxHeaderSize: MAX_HEAD_BYTES,
    headersTimeout: HEAD_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    connectionsCheckingInterval: IDLE_CHECK_MS,
    // The agent checks the Host header itself, because Node's refusal has no error message.
    requireHostHeader: false,
  });
  server.maxConnections = 2 * MAX_CONNECTIONS;
  wrapConnections(server);
  const serve = (incoming: IncomingMessage, outgoing: ServerResponse, fault?: string): void => {
    connectionOf(incoming).track(incoming, outgoing);
    const handler = fault === undefined ? api : refusing(fault);
    // A pipelined request gets the socket only after the preceding responses have ended.
    if (outgoing.socket !== null) void respond(handler, incoming, outgoing);
    else outgoing.once("socket", () => queueMicrotask(() => respond(handler, incoming, outgoing)));
  };
  server.on("request", (incoming, outgoing) => {
    const lacksHost = incoming.httpVersion === "1.1" && incoming.headers.host === undefined;
    serve(incoming, outgoing, lacksHost ? "Host: expected this header, got none" : undefined);
  });
  server.on("checkExpectation", (incoming, outgoing) => {
    serve(incoming, outgoing, "Expect: expected 100-continue, or no such header");
  });
  server.on("connect", (incoming: IncomingMessage) => {
    connectionOf(incoming).on("error", () => {});
    connectionOf(incoming).refuse(new ApiError("ERR_REQUEST", "CONNECT: the agent is not a proxy"));
  });
  server.on("clientError", (error, connection) =>
    (connection as Connection).refuse(faultOf(error)),
  );
  await listen(server, at);
  const { address: host, port } = server.address() as AddressInfo;
  return {
    address: formatHostPort({ host, port }),
    close: (graceMs) => close(server, graceMs),
  };
}

/**
 * Passes a request of `node:http` to the API and writes the response. The promise never rejects.
 */
export async function respond(
  api: RequestHandler,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
): Promise<void> {
  if (isTurnOver()) await nextTurn();
  const request = requestOf(incoming);
  const result = api.handle(request);
  const answer = result instanceof Promise ? await result : result;
  if (isTurnOver()) await nextTurn();
  const { status, headers, body } = answer;
  // Close the connection instead of reading the rest of a refused body, whose length is unknown.
  if (hasBody(request) && !incoming.complete) outgoing.shouldKeepAlive = false;
  if (typeof body !== "string") return stream(answer, body, incoming, outgoing);
  const length = status === 304 ? {} : { "content-length": Buffer.byteLength(body) };
  outgoing.writeHead(status, { ...headers, ...length });
  outgoing.end(body);
}

/**
 * Wraps each socket in a `Connection`. Node's server accepts any duplex stream in place of a
 * socket.
 */
function wrapConnections(server: Server): void {
  const listeners = server.listeners("connection") as ((stream: Duplex) => void)[];
  const checkEvery = checkTimerOf(server);
  let served = 0;
  server.removeAllListeners("connection");
  server.on("connection", (socket: Socket) => {
    const connection = new Connection(socket);
    for (const listener of listeners) listener.call(server, connection);
    if (served < MAX_CONNECTIONS) {
      if (served++ === 0) checkEvery(CHECK_MS);
      connection.once("close", () => --served === 0 && checkEvery(IDLE_CHECK_MS));
      return;
    }
    const message = `${MAX_CONNECTIONS} connections are already open; close or reuse some of them`;
    connection.refuse(new ApiError("ERR_TOO_MANY_CONNECTIONS", message));
  });
}

/**
 * Returns a function that changes the check interval. It calls Node's own `listening` listener
 * again, which replaces the previous check timer.
 */
function checkTimerOf(server: Server): (ms: number) => void {
  const listeners = server.listeners("listening");
  return (ms) => {
    if (!server.listening) return;
    Object.assign(server, { connectionsCheckingInterval: ms });
    for (const listener of listeners) listener.call(server);
  };
}

function connectionOf({ socket }: IncomingMessage): Connection {
  return socket as Duplex as Connection;
}

function refusing(fault: string): RequestHandler {
  const { status, body } = errorAnswer(new ApiError("ERR_REQUEST", fault));
  return { handle: () => jsonAnswer(body, status) };
}

/** Converts an error of Node's parser. */
function faultOf({ code, message }: NodeJS.ErrnoException): ApiError {
  if (code === "HPE_HEADER_OVERFLOW") {
    const rule = `at most ${MAX_HEAD_BYTES} bytes of URL and headers together`;
    return new ApiError("ERR_HEAD_TOO_LARGE", `expected ${rule}; use shorter names and headers`);
  }
  if (code === "ERR_HTTP_REQUEST_TIMEOUT") {
    const rule = `the headers of a request within ${HEAD_TIMEOUT_MS / 1000} s, and the whole request within ${REQUEST_TIMEOUT_MS / 1000} s`;
    return new ApiError("ERR_REQUEST_TIMEOUT", `expected ${rule}; send it again`);
  }
  return new ApiError(
    "ERR_REQUEST",
    `expected a complete HTTP/1.1 request, without TLS (${message})`,
  );
}

function requestOf(incoming: IncomingMessage): ApiRequest {
  return {
    method: incoming.method ?? "",
    url: incoming.url ?? "",
    header: (name) => {
      const value = incoming.headers[name];
      return Array.isArray(value) ? value[0] : value;
    },
    // The socket stays open until the response is sent, so that a client whose body is too large
    // can read the error.
    body: (maxBytes) =>
      readBody(incoming.iterator({ destroyOnReturn: false }), maxBytes).catch((error: unknown) => {
        // A client that disconnects in the middle of its body is not an internal error of the
        // agent.
        throw error instanceof ApiError
          ? error
          : new ApiError("ERR_BODY", "body: the request was truncated");
      }),
  };
}

async function stream(
  { status, headers }: Answer,
  pieces: AsyncIterator<string, void>,
  { method, socket }: IncomingMessage,
  outgoing: ServerResponse,
): Promise<void> {
  let wake = (): void => {};
  const stop = (): void => {
    wake();
    pieces.return?.().catch(() => {});
  };
  if (outgoing.destroyed) return stop();
  outgoing.once("close", stop).on("drain", () => wake());
  outgoing.writeHead(status, headers);
  if (method === "HEAD") return void outgoing.end();
  outgoing.flushHeaders();
  const isEvents = headers["content-type"] === "text/event-stream";
  if (isEvents && socket instanceof Connection) socket.follow(outgoing);
  try {
    for (let piece = await pieces.next(); piece.done !== true; piece = await pieces.next()) {
      if (isTurnOver()) await nextTurn();
      if (outgoing.destroyed) return;
      if (!outgoing.write(piece.value)) await new Promise<void>((resolve) => (wake = resolve));
    }
    outgoing.end();
  } catch {
    // The status has already been sent. Aborting omits the final chunk, so that no client mistakes
    // the response for complete.
    outgoing.destroy();
  }
}

function listen(server: Server, at: HostPort): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => {
      const why =
        error.code === "EADDRINUSE" ? "the address is in use; choose another" : error.message;
      const message = `--http: cannot listen on ${formatHostPort(at)}: ${why}`;
      reject(new CommandError(message, { cause: error }));
    });
    // Without a host, Node.js listens on [::], or on 0.0.0.0 if the kernel has no IPv6.
    server.listen(at.port, at.host === "::" ? undefined : at.host, resolve);
  });
}

function close(server: Server, graceMs: number): Promise<void> {
  return new Promise((resolve) => {
    const force = setTimeout(() => server.closeAllConnections(), graceMs);
    server.close(() => {
      clearTimeout(force);
      resolve();
    });
    server.closeIdleConnections();
  });
}
