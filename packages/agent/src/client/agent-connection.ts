/**
 * What all requests to an agent share: the token, timeouts, and readable error messages.
 * @module
 */
import { isUint8Array } from "node:util/types";
import { CommandError } from "@hearsay/terminal";
import { printable } from "@hearsay/terminal/printable";
import type * as z from "zod";
import { errorSchema } from "../answers/errors.ts";
import { matches } from "../answers/validation.ts";
import { readLocalToken } from "../secrets/local-token.ts";
import { UnreadableAnswer } from "./key-pages.ts";
import { AnswerTimeout, jsonOf, request } from "./request.ts";
import type { AgentAnswer, RequestLimit } from "./request.ts";

/**
 * The timeout of the health check before an examination. It is ten times the probe timeout of the
 * `lan` preset.
 */
const HEALTH_TIMEOUT_MS = 5000;
/**
 * The timeout of a request. It exceeds the 10 s that a join and the 13 s that an aggregate can
 * take.
 */
export const ANSWER_MS = 15_000;

export class AgentConnection {
  /** The agent's address, as `host:port` or a URL. */
  readonly at: string;
  readonly #token: string | undefined;

  constructor(at: string, token?: string) {
    this.at = at;
    this.#token = token;
  }

  /**
   * Returns whether the agent responds in time.
   * @throws CommandError if no agent is listening
   */
  async isAwake(): Promise<boolean> {
    try {
      await jsonOf(
        await request(this.at, { method: "GET", path: "/health", limit: HEALTH_TIMEOUT_MS }),
      );
      return true;
    } catch (error) {
      if (error instanceof AnswerTimeout) return false;
      throw noAgent(this.at, error);
    }
  }

  /**
   * Opens the event stream of any route, until `stop` is aborted.
   * @throws CommandError, with the agent's error code as its `cause`
   */
  async stream(
    method: string,
    path: string,
    stop: AbortSignal,
    body?: object | Uint8Array,
  ): Promise<AgentAnswer> {
    const answer = await this.request(method, path, body, stop);
    return answer.type === "text/event-stream" ? answer : this.#refused(await jsonOf(answer));
  }

  /**
   * Downloads a response of any length with this media type, until `stop` is aborted.
   * @throws CommandError
   */
  async download(path: string, type: string, stop: AbortSignal): Promise<AgentAnswer> {
    const answer = await this.request("GET", path, undefined, stop);
    return answer.type === type ? answer : this.#refused(await jsonOf(answer));
  }

  protected async follow(path: string, stop: AbortSignal, lastId?: string): Promise<AgentAnswer> {
    const headers = lastId === undefined ? {} : { "last-event-id": lastId };
    const answer = await this.request("GET", path, undefined, stop, headers);
    if (answer.type === "text/event-stream") return answer;
    return this.#refused(await jsonOf(answer));
  }

  /**
   * Calls any route that responds with JSON.
   * @throws CommandError with a one-line message that says what to do
   */
  async call<T>(
    method: string,
    path: string,
    schema: z.ZodType<T>,
    body?: object | Uint8Array,
    limit?: RequestLimit,
  ): Promise<T> {
    return this.read(await this.request(method, path, body, limit), schema);
  }

  protected async read<T>(answer: AgentAnswer, schema: z.ZodType<T>): Promise<T> {
    const json = await jsonOf(answer);
    if (json === undefined && answer.body.errored) {
      throw new CommandError(
        `the answer from ${this.at} is incomplete, because the connection broke or timed out; the request may have been carried out`,
      );
    }
    if (answer.status < 200 || answer.status >= 300) return this.#refused(json);
    if (matches(json, schema)) return json;
    throw new UnreadableAnswer(`the server at ${this.at} is not a hearsay agent of this version`);
  }

  #refused(json: unknown): never {
    if (!matches(json, errorSchema)) throw notAnAgent(this.at);
    const { code, message } = json.error;
    if (code === "ERR_TOKEN") throw new CommandError(`the agent at ${this.at} ${TOKEN_ADVICE}`);
    throw new CommandError(printable(message), { cause: code });
  }

  protected async request(
    method: string,
    path: string,
    body?: object | Uint8Array,
    limit: RequestLimit = ANSWER_MS,
    more: Readonly<Record<string, string>> = {},
  ): Promise<AgentAnswer> {
    const isBytes = isUint8Array(body);
    const type = isBytes ? "application/octet-stream" : "application/json";
    const sent = isBytes ? body : JSON.stringify(body);
    const token = this.#token ?? readLocalToken(this.at);
    const headers = {
      ...more,
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(sent !== undefined && {
        "content-type": type,
        "content-length": Buffer.byteLength(sent),
      }),
    };
    const rest = sent === undefined ? {} : { body: sent };
    try {
      return await request(this.at, {
        method,
        path,
        limit,
        headersMs: ANSWER_MS,
        headers,
        ...rest,
      });
    } catch (error) {
      throw noAgent(this.at, error);
    }
  }
}

function notAnAgent(at: string): CommandError {
  return new CommandError(`the server at ${at} is not a hearsay agent`);
}

function noAgent(at: string, error: unknown): CommandError {
  const advice = error instanceof AnswerTimeout && error.wasConnected ? PAUSE_ADVICE : ADVICE;
  return new CommandError(`no agent answers at ${at} (${whyNot(error)}); ${advice}`, {
    cause: error,
  });
}

const ADVICE = "start one with `hearsay agent`, or pass the address of its HTTP API with --http";
const PAUSE_ADVICE =
  "the port is open, so check whether the agent is paused or overloaded; it may still carry out the request";
const TOKEN_ADVICE = "requires a valid token; pass it with --http-token-file or HEARSAY_HTTP_TOKEN";

function whyNot(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return typeof code === "string" ? code : message;
}
