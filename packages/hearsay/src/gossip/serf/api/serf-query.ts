/**
 * A query to the cluster, which yields its responses as they arrive.
 *
 *     for await (const { from, text } of node.serf.query("load")) …
 *
 * The iteration ends when all matching members have responded, or when the query times out. The
 * responses can be iterated only once.
 * @module
 */
import { decodeUtf8 } from "../../../core/codec/index.ts";
import { Waiters } from "../../../core/kernel/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { SubsystemHost } from "../../../runtime/subsystem/subsystem-host.ts";

/** One member's response to a query. */
export class SerfAnswer {
  /** The name of the member. */
  readonly from: string;
  readonly payload: Uint8Array;

  constructor(from: string, payload: Uint8Array) {
    this.from = from;
    this.payload = payload;
  }

  /**
   * The payload as a string.
   * @throws HearsayError `ERR_DECODE` if the payload is not valid UTF-8
   */
  get text(): string {
    return decodeUtf8(this.payload);
  }
}

/** A query that is in progress or has finished. */
export class SerfQuery implements AsyncIterable<SerfAnswer> {
  readonly #answers: SerfAnswer[] = [];
  readonly #acks: string[] = [];
  #unanswered: readonly string[] = [];
  readonly #readers = new Waiters();
  #onAck: (from: string) => void = noop;
  #outcome: { readonly error?: unknown } | undefined;
  readonly #host: Pick<SubsystemHost, "calls" | "threw">;
  readonly #options: AbortOptions;

  /** @internal */
  constructor(host: Pick<SubsystemHost, "calls" | "threw">, options: AbortOptions) {
    this.#host = host;
    this.#options = options;
  }

  /**
   * The members that have acknowledged the query. The list is filled only with the option `acks`.
   */
  get acks(): readonly string[] {
    return [...this.#acks];
  }

  /**
   * The members that match the filter but did not respond. The list is filled when the query
   * finishes.
   */
  get unanswered(): readonly string[] {
    return this.#unanswered;
  }

  /** Whether the query has finished. */
  get isOver(): boolean {
    return this.#outcome !== undefined;
  }

  /**
   * Iterates over the responses as they arrive.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<SerfAnswer, void, undefined> {
    for (;;) {
      const answer = await this.#host.calls.run(() => this.#next(), this.#options);
      if (answer === undefined) return;
      yield answer;
    }
  }

  async #next(): Promise<SerfAnswer | undefined> {
    while (this.#answers.length === 0) {
      if (this.#outcome === undefined) await this.#readers.wait();
      else if ("error" in this.#outcome) throw this.#outcome.error;
      else break;
    }
    return this.#answers.shift();
  }

  /**
   * Resolves with all responses when the query finishes.
   * @throws HearsayError as the iteration does
   */
  all(): Promise<SerfAnswer[]> {
    return this.#host.calls.run(async () => {
      const answers: SerfAnswer[] = [];
      for await (const answer of this) answers.push(answer);
      return answers;
    }, this.#options);
  }

  /**
   * Calls `listener` with the name of each member that acknowledges the query, including members
   * that have already done so.
   */
  onAck(listener: (from: string) => void): void {
    const host = this.#host;
    const threw = (error: unknown): void => host.threw("a listener of a query's acks", error);
    this.#onAck = (from) => host.calls.notify(listener, from, threw);
    for (const from of this.#acks) this.#onAck(from);
  }

  /** @internal */
  handleAck(from: string): void {
    this.#acks.push(from);
    this.#onAck(from);
  }

  /** @internal */
  handleAnswer(answer: SerfAnswer): void {
    this.#answers.push(answer);
    this.#readers.resolve();
  }

  /** @internal */
  end(unanswered: readonly string[]): void {
    this.#unanswered = unanswered;
    this.#outcome = {};
    this.#readers.resolve();
  }

  /** @internal */
  fail(error: unknown): void {
    this.#outcome = { error };
    this.#readers.resolve();
  }
}
