/**
 * Requests to an agent, by Node's own HTTP client: `fetch` takes longer to load than a command takes to run.
 * @module
 */
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { Readable } from "node:stream";
import { afterPendingReads } from "./timer.ts";

/**
 * Bytes of one answer. The longest is the list of all members. The limit leaves room for some
 * 10,000 members with full tags.
 */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

/** TCP's probes end a stream whose agent's machine is gone. The machine of a paused agent answers them. */
const PROBE_AFTER_MS = 30_000;

/** Ends a request and its answer: a signal, or a timeout in ms. A process's first `AbortSignal` takes more than 1 ms to load. */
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
  /** Every part of it encoded. */
  readonly path: string;
  readonly limit: RequestLimit;
  /** With a signal as the limit, the timeout for the answer's headers, in ms. @default none */
  readonly headersMs?: number | undefined;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Uint8Array;
}

export interface AgentAnswer {
  readonly status: number;
  /** Without parameters, such as `application/json`; empty if the answer does not say. */
  readonly type: string;
  readonly etag?: string | undefined;
  readonly body: Readable;
}

/**
 * Resolves when the headers of the answer have arrived.
 * @param at `host:port` or a URL
 * @throws what Node's sockets report, `AnswerTimeout`, or the reason of the signal
 */
export async function request(
  at: string,
  { body, path, limit, headersMs, ...options }: Request,
): Promise<AgentAnswer> {
  const signal = typeof limit === "number" ? undefined : limit;
  const url = new URL(`${at.includes("://") ? at : `http://${at}`}${path}`);
  const send = url.protocol === "https:" ? httpsRequest : httpRequest;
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

/** The JSON of an answer; `undefined` if it is invalid, too long or incomplete. */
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
