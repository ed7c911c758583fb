/**
 * A query to the cluster, and its answers as they come in.
 *
 *     for await (const { from, text } of node.serf.query("load")) …
 *
 * The iteration ends when all members that match have answered, or the time is up. It can be read once.
 * @module
 */
import { decodeUtf8 } from "../../core/codec/index.ts";
import { Waiters } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";

/** The answer of one member. */
export class SerfAnswer {
  /** Name of the member. */
  readonly from: string;
  readonly payload: Uint8Array;

  constructor(from: string, payload: Uint8Array) {
    this.from = from;
    this.payload = payload;
  }

  /**
   * The payload as text.
   * @throws HearsayError `ERR_DECODE` when it is no UTF-8
   */
  get text(): string {
    return decodeUtf8(this.payload);
  }
}

/** A query that is under way, or over. */
export class SerfQuery implements AsyncIterable<SerfAnswer> {
  readonly #answers: SerfAnswer[] = [];
  readonly #acks: string[] = [];
  #unanswered: readonly string[] = [];
  readonly #readers = new Waiters();
  #onAck: (from: string) => void = noop;
  #outcome: { readonly error?: unknown } | undefined;

  /** Members that have confirmed that the query has arrived; with the option `acks` only. */
  get acks(): readonly string[] {
    return [...this.#acks];
  }

  /** After the end: members that match the filter and have not answered. */
  get unanswered(): readonly string[] {
    return this.#unanswered;
  }

  /** Whether nothing more will come. */
  get isOver(): boolean {
    return this.#outcome !== undefined;
  }

  /** Answers as they come. @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE` */
  async *[Symbol.asyncIterator](): AsyncGenerator<SerfAnswer, void, undefined> {
    for (;;) {
      const answer = this.#answers.shift();
      if (answer !== undefined) yield answer;
      else if (this.#outcome === undefined) {
        await this.#readers.wait();
      } else if ("error" in this.#outcome) throw this.#outcome.error;
      else return;
    }
  }

  /** All answers, once the query is over. @throws HearsayError as the iteration does */
  async all(): Promise<SerfAnswer[]> {
    const answers: SerfAnswer[] = [];
    for await (const answer of this) answers.push(answer);
    return answers;
  }

  /** Calls back with the name of each member that confirms the query, those before this call included. */
  onAck(listener: (from: string) => void): void {
    for (const from of this.#acks) listener(from);
    this.#onAck = listener;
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
