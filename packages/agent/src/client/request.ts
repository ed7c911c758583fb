/**
 * Requests to an agent, by Node's own HTTP client: `fetch` takes longer to load than a command takes to run.
 * @module
 */
import { request as httpRequest } from "node:http";
import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";

/**
 * Bytes of one answer. The longest is the list of all members. The limit leaves room for some
 * 10,000 members with full tags.
 */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;

export interface Request {
  readonly method: string;
  /** Every part of it encoded. */
  readonly path: string;
  readonly signal: AbortSignal;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Uint8Array;
}

export interface AgentAnswer {
  readonly status: number;
  /** Without parameters, such as `application/json`; empty if the answer does not say. */
  readonly type: string;
  readonly etag?: string | undefined;
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * Resolves when the headers of the answer have arrived.
 * @param at `host:port` or a URL
 * @throws what Node's sockets report, or the reason of `signal`
 */
export async function request(
  at: string,
  { body, path, ...options }: Request,
): Promise<AgentAnswer> {
  const { signal } = options;
  const url = new URL(`${at.includes("://") ? at : `http://${at}`}${path}`);
  // TLS takes a while to load.
  const send = url.protocol === "https:" ? (await import("node:https")).request : httpRequest;
  return new Promise((resolve, reject) => {
    // A keep-alive connection would keep the process running.
    const sent = send(url, { ...options, agent: false }, (answer) => resolve(answerOf(answer)));
    sent.on("error", (error) => reject(signal.aborted ? signal.reason : error));
    sent.end(body);
  });
}

function answerOf(message: IncomingMessage): AgentAnswer {
  const [type = ""] = (message.headers["content-type"] ?? "").split(";");
  return { status: message.statusCode ?? 0, type, etag: message.headers.etag, body: message };
}

/** The JSON of an answer; `undefined` if it is invalid, too long or incomplete. */
export async function jsonOf({ body }: AgentAnswer): Promise<unknown> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const piece of body) {
      bytes += piece.length;
      if (bytes > MAX_ANSWER_BYTES) return undefined;
      pieces.push(piece);
    }
    return JSON.parse(Buffer.concat(pieces).toString("utf8"));
  } catch {
    return undefined;
  }
}
