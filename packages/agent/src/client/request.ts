/**
 * Sends requests to an agent with the `http` module of Node.js, because `fetch` takes longer to
 * load than a command takes to run.
 * @module
 */
import { request as httpRequest } from "node:http";
import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { Readable } from "node:stream";
import { afterPendingReads } from "./timer.ts";

/**
 * The bytes in one response from an agent. The longest response is the list of all members. The
 * limit is enough for about 10,000 members with tags of the maximum size.
 */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

/**
 * The idle time before TCP keep-alive probes, which end a stream if the agent's machine is gone.
 * The machine of a paused agent still answers the probes.
 */
const PROBE_AFTER_MS = 30_000;

/**
 * The limit on a request and its response: a signal, or a timeout in milliseconds. A plain timeout
 * is offered because a process's first `AbortSignal` takes more than 1 ms to load.
 */
export type RequestLimit = AbortSignal | number;

export class AnswerTimeout extends Error {
  /** Whether something listens at the address, and may have received the request. */
  readonly wasConnected: boolean;

  constructor(ms: number, wasConnected: boolean) {
    super(`no answer within ${ms / 1000} s`);
    this.wasConnected = wasConnected;
  }
}

export interface Request {
  readonly method: string;
  /** The path and query, with every part already URL-encoded. */
  readonly path: string;
  readonly limit: RequestLimit;
  /**
   * The timeout for the response headers, in milliseconds. It applies only if `limit` is a signal.
   * @default none
   */
  readonly headersMs?: number | undefined;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Uint8Array;
}

export interface AgentAnswer {
  readonly status: number;
  /**
   * The media type without parameters, such as `application/json`, or an empty string if the
   * response has none.
   */
  readonly type: string;
  readonly etag?: string | undefined;
  readonly body: Readable;
}

/**
 * Resolves when the response headers have arrived.
 * @param at `host:port` or a URL
 * @throws a Node.js socket error, `AnswerTimeout`, or the signal's abort reason
 */
export async function request(
  at: string,
  { body, path, limit, headersMs, ...options }: Request,
): Promise<AgentAnswer> {
  const signal = typeof limit === "number" ? undefined : limit;
  const url = new URL(`${at.includes("://") ? at : `http://${at}`}${path}`);
  // Most agents are local, and loading TLS takes several milliseconds.
  const send = url.protocol === "https:" ? (await import("node:https")).request : httpRequest;
  return new Promise((resolve, reject) => {
    // A keep-alive connection would keep the process running.
    const sent = send(url, { ...options, signal, agent: false });
    const ms = typeof limit === "number" ? limit : headersMs;
    const giveUp = (): void =>
      void sent.destroy(new AnswerTimeout(ms as number, sent.socket?.connecting === false));
    const cancel = ms === undefined ? undefined : afterPendingReads(ms, giveUp);
    let isAnswered = false;
    sent.on("response", (answer) => {
      isAnswered = true;
      if (signal !== undefined) {
        cancel?.();
        answer.socket.setKeepAlive(true, PROBE_AFTER_MS);
      }
      resolve(answerOf(answer));
    });
    sent.on("error", (error) => reject(signal?.aborted === true ? signal.reason : error));
    sent.on("close", () => {
      cancel?.();
      if (!isAnswered) reject(new Error("the connection was closed without an answer"));
    });
    sent.end(body);
  });
}

function answerOf(message: IncomingMessage): AgentAnswer {
  const [type = ""] = (message.headers["content-type"] ?? "").split(";");
  return { status: message.statusCode ?? 0, type, etag: message.headers.etag, body: message };
}

/**
 * Reads a response as JSON. Resolves with `undefined` if the body is invalid, too long or
 * incomplete.
 */
export function jsonOf({ body }: AgentAnswer): Promise<unknown> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  return new Promise((resolve) => {
    if (body.destroyed) resolve(undefined);
    body.on("data", (piece: Uint8Array) => {
      bytes += piece.length;
      if (bytes > MAX_ANSWER_BYTES) body.destroy();
      else pieces.push(piece);
    });
    body.on("end", () => resolve(parsed(Buffer.concat(pieces).toString("utf8"))));
    for (const event of ["error", "close"]) body.on(event, () => resolve(undefined));
  });
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
