/**
 * The reading side of a streamed answer, with back-pressure.
 *
 *     part ──▶ buffer ──next()──▶ application
 *                └─ consumed ─▶ the sender may send more
 *
 * The sender is at most `STREAM_WINDOW_BYTES` ahead, so the buffer is bounded.
 * @module
 */
import type { EncodedValue } from "../protocol/index.ts";
import { decodeValue } from "./request-value.ts";

export interface AnswerStreamDependencies {
  /** Called when the application has consumed a part of this size. */
  take(bytes: number): void;
  /** Called when the application wants no more parts. */
  cancel(): void;
}

/** A value, and the number of bytes that it occupies in the window. */
type Part = EncodedValue & { readonly bytes: number };

interface Reader<T> {
  readonly resolve: (result: IteratorResult<T, undefined>) => void;
  readonly reject: (error: unknown) => void;
}

const DONE: IteratorReturnResult<undefined> = { done: true, value: undefined };

export class AnswerStream<T> implements AsyncIterableIterator<T> {
  readonly #dependencies: AnswerStreamDependencies;
  #parts: Part[] = [];
  /** The calls of `next` that are waiting for a part. */
  readonly #readers: Reader<T>[] = [];
  #isFinished = false;
  /** The error of a failed stream. It is thrown once, after the parts that preceded it. */
  #failure: { readonly error: unknown } | undefined;

  constructor(dependencies: AnswerStreamDependencies) {
    this.#dependencies = dependencies;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  push(part: Part): void {
    const reader = this.#readers.shift();
    if (reader === undefined) this.#parts.push(part);
    else this.#give(part, reader);
  }

  /** Ends the stream with an answer that consists of a single value. */
  finish(value: EncodedValue): void {
    this.push({ payload: value.payload, isJson: value.isJson, bytes: 0 });
    this.end();
  }

  end(): void {
    this.#isFinished = true;
    for (const { resolve } of this.#readers.splice(0)) resolve(DONE);
  }

  fail(error: unknown): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    const first = this.#readers.shift();
    if (first === undefined) this.#failure = { error };
    else first.reject(error);
    for (const { resolve } of this.#readers.splice(0)) resolve(DONE);
  }

  next(): Promise<IteratorResult<T, undefined>> {
    return new Promise((resolve, reject) => {
      const part = this.#parts.shift();
      if (part !== undefined) return this.#give(part, { resolve, reject });
      if (!this.#isFinished) return void this.#readers.push({ resolve, reject });
      const failure = this.#failure;
      this.#failure = undefined;
      if (failure === undefined) resolve(DONE);
      else reject(failure.error);
    });
  }

  /** Called when the application leaves its `for await` loop early. */
  return(): Promise<IteratorResult<T, undefined>> {
    this.#parts = [];
    this.#failure = undefined;
    if (!this.#isFinished) {
      this.end();
      this.#dependencies.cancel();
    }
    return Promise.resolve(DONE);
  }

  #give(part: Part, { resolve, reject }: Reader<T>): void {
    if (!this.#isFinished && part.bytes > 0) this.#dependencies.take(part.bytes);
    try {
      resolve({ done: false, value: decodeValue(part) as T });
    } catch (error) {
      reject(error);
    }
  }
}
