/**
 * Requests of a node: to other members, and from them.
 *
 *     request, stream ────────▶ OwnedRequests ─┐ to the owner of the key
 *     requestTo, streamFrom ───────────────────┴▶ AskedRequests ──▶ machine ──▶ another member
 *     handle ─────────────────▶ Handlers ◀─────── machine ◀── another member, or this node itself
 *
 * `HearsayNode` documents each method.
 * @module
 */
import { HearsayError, later } from "../../kernel/index.ts";
import type { NodeEvent } from "../../kernel/index.ts";
import { MAX_HANDLER_BYTES, MAX_REQUEST_KEY_BYTES } from "../../requests/index.ts";
import type { EncodedValue, RequestsCommand, RequestsEvent } from "../../requests/index.ts";
import type { Unsubscribe } from "../events/emitter.ts";
import type { Facet } from "../facets/facet.ts";
import type { Clock } from "../host/clock.ts";
import type { Ring } from "../ownership/ring.ts";
import type { AnswerStream } from "./answer-stream.ts";
import { AskedRequests } from "./asked-requests.ts";
import type { Question } from "./asked-requests.ts";
import { Handlers } from "./handlers.ts";
import type { HandlerPorts } from "./handlers.ts";
import { OwnedRequests } from "./owned-requests.ts";
import { Pauses } from "./pauses.ts";
import { afterLostAttempt, isLost } from "./request-error.ts";
import { checkShortText, resolveRequestOptions } from "./request-options.ts";
import type { RequestHandler, RequestOptions } from "./request-options.ts";
import { encodeValue } from "./request-value.ts";

/** How long a node that leaves lets its handlers run. */
const LAST_ANSWERS_MS = 10_000;
/** How long it then waits for members to confirm that they have their answers. */
const DRAIN_MS = 1000;

export interface NodeRequestsPorts extends Omit<HandlerPorts, "isMine"> {
  readonly clock: Pick<Clock, "now" | "wake">;
  /** The ring whose owners get the requests of a name. */
  ring(name: string): Ring;
  /** @throws HearsayError `ERR_STATE` while the node does not run */
  command(command: RequestsCommand): void;
}

export class NodeRequests implements Facet {
  readonly #ports: NodeRequestsPorts;
  readonly #handlers: Handlers;
  readonly #asked: AskedRequests;
  readonly #owned: OwnedRequests;
  readonly #pauses: Pauses;
  readonly #onDrained: (() => void)[] = [];

  constructor(ports: NodeRequestsPorts) {
    this.#ports = ports;
    this.#handlers = new Handlers({
      command: (command) => ports.command(command),
      maxValueBytes: () => ports.maxValueBytes(),
      whenCaughtUp: (callback) => ports.whenCaughtUp(callback),
      isMine: (name, key) => ports.ring(name).isMine(key),
    });
    this.#asked = new AskedRequests((command) => ports.command(command));
    this.#pauses = new Pauses(ports.clock);
    this.#owned = new OwnedRequests(this.#asked, ports.clock, this.#pauses);
  }

  handle(name: string, handler: RequestHandler): Unsubscribe {
    return this.#handlers.add(name, handler);
  }

  async request(
    name: string,
    key: string,
    value: unknown,
    options: RequestOptions,
  ): Promise<unknown> {
    const resolved = resolveRequestOptions(options);
    const question = this.#question(name, key, value);
    return this.#owned.ask(this.#ports.ring(name), { ...question, key }, resolved);
  }

  stream(
    name: string,
    key: string,
    value: unknown,
    options: RequestOptions,
  ): AsyncGenerator<unknown, undefined> {
    const resolved = resolveRequestOptions(options);
    const question = this.#question(name, key, value);
    return this.#owned.stream(this.#ports.ring(name), { ...question, key }, resolved);
  }

  async requestTo(
    member: string,
    name: string,
    value: unknown,
    options: RequestOptions,
  ): Promise<unknown> {
    const { retry, ...limits } = resolveRequestOptions(options);
    const question = { ...this.#question(name, undefined, value), to: member, isRetry: false };
    try {
      return await this.#asked.ask(question, limits);
    } catch (error) {
      if (!retry || !isLost(error)) throw error;
      // The link may have broken under a member that lives. If it is gone, this says so at once.
      return this.#asked.ask({ ...question, isRetry: true }, limits).catch((second: unknown) => {
        throw afterLostAttempt(second);
      });
    }
  }

  streamFrom(
    member: string,
    name: string,
    value: unknown,
    options: RequestOptions,
  ): AnswerStream<unknown> {
    const limits = resolveRequestOptions(options);
    const question = this.#question(name, undefined, value);
    return this.#asked.stream({ ...question, to: member, isRetry: false }, limits);
  }

  /** Resolves when a member has read all that was sent to it on the link, or does not answer. A refusal proves that, too. */
  async roundTrip(member: string, timeoutMs: number): Promise<void> {
    await this.requestTo(member, "hearsay.round-trip", undefined, { timeoutMs }).catch(() => {});
  }

  start(): void {}

  deliver(event: NodeEvent): boolean {
    const told = event as RequestsEvent;
    switch (told.type) {
      case "requestReceived":
        this.#handlers.receive(told);
        return true;
      case "requestCancelled":
        this.#handlers.cancel(told.handling);
        return true;
      case "requestPartWanted":
        this.#handlers.makeRoom(told.handling);
        return true;
      case "requestsDrained":
        for (const resolve of this.#onDrained.splice(0)) resolve();
        return true;
      default:
        return this.#asked.deliver(told);
    }
  }

  /** Waits until the handlers have ended, and the other members have their answers. */
  left(): Promise<void> {
    // It only fails if the node is stopped meanwhile. The node has left all the same.
    return this.#finish().catch(() => {});
  }

  close(error: Error): void {
    this.#asked.failAll(error);
    this.#handlers.cancelAll();
    this.#pauses.close(error);
  }

  async #finish(): Promise<void> {
    const { clock } = this.#ports;
    const endsAt = later(clock.now(), LAST_ANSWERS_MS);
    // Requests that were on their way can begin while the node drains.
    do {
      await this.#pauses.wait(endsAt - clock.now(), this.#handlers.idle());
      if (!this.#handlers.isIdle) return;
      await this.#pauses.wait(DRAIN_MS, this.#drain());
    } while (!this.#handlers.isIdle && clock.now() < endsAt);
  }

  #drain(): Promise<void> {
    const drained = new Promise<void>((resolve) => this.#onDrained.push(resolve));
    this.#ports.command({ type: "drain" });
    return drained;
  }

  #question(
    name: string,
    key: string | undefined,
    value: unknown,
  ): Omit<Question, "to" | "isRetry"> {
    checkShortText("name", name, MAX_HANDLER_BYTES);
    if (key !== undefined) checkShortText("key", key, MAX_REQUEST_KEY_BYTES);
    const encoded = encodeArgument(value);
    const size = encoded.payload?.length ?? 0;
    const limit = this.#ports.maxValueBytes();
    if (size > limit) {
      const message = `a value of ${size} bytes does not fit into ${limit}: send it in several requests`;
      const details = { option: "value", expected: `at most ${limit} bytes`, received: size };
      throw new HearsayError("ERR_MESSAGE_TOO_LARGE", message, details);
    }
    return { handler: name, key, ...encoded };
  }
}

function encodeArgument(value: unknown): EncodedValue {
  try {
    return encodeValue(value);
  } catch (cause) {
    const message = cause instanceof Error ? cause.message : String(cause);
    throw new HearsayError("ERR_OPTION", message, { option: "value", cause });
  }
}
