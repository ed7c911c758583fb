/**
 * Calls one handler of a topic. The calls of an async handler stay concurrent, and those in
 * progress count as its backlog. A handler with too large a backlog misses messages.
 * @module
 */
import { RESPONSE_MS } from "../../../core/kernel/index.ts";
import { asPromise } from "../../../runtime/calls/listener.ts";
import type { After } from "../../../runtime/schemas/validation-queue.ts";
import type { Reader, Readers } from "./readers.ts";

interface HandlerHost {
  readonly after: After;
  /** The size of the message that is being delivered. */
  bytes(): number;
  missed(origin: string, count: number): void;
}

export class HandlerCalls<M extends { readonly origin: string }> {
  readonly #handler: (message: M) => unknown;
  readonly #readers: Readers;
  readonly #reader: Reader;
  readonly #host: HandlerHost;
  /** The number of skipped messages that have not been reported yet, by publisher. */
  #skipped: Map<string, number> | undefined;
  #cancelReport: (() => void) | undefined;

  constructor(handler: (message: M) => unknown, readers: Readers, host: HandlerHost) {
    this.#handler = handler;
    this.#readers = readers;
    this.#reader = readers.add();
    this.#host = host;
  }

  readonly call = (message: M): unknown => {
    const handler = this.#handler;
    if ((this.#reader.bytes > 0 || this.#skipped !== undefined) && !this.#admit(message)) return;
    const promise = asPromise(handler(message));
    if (promise !== undefined) this.#count(promise);
    return promise;
  };

  end(): void {
    this.#cancelReport?.();
    if (this.#reader.state !== "gone") this.#readers.remove(this.#reader);
  }

  #count(promise: Promise<unknown>): void {
    const bytes = this.#host.bytes();
    const finish = (): void => this.#readers.onFinished(this.#reader, bytes);
    void promise.then(finish, finish);
    this.#readers.onQueued(this.#reader, bytes);
  }

  /** Returns whether the handler gets the message. Earlier losses are reported first. */
  #admit({ origin }: M): boolean {
    const reader = this.#reader;
    if (reader.bytes < this.#readers.limitOf(reader, this.#skipped !== undefined)) {
      this.#report();
      return reader.state !== "gone";
    }
    const skipped = (this.#skipped ??= new Map());
    skipped.set(origin, (skipped.get(origin) ?? 0) + 1);
    // The handler may never be called again, so the report cannot wait for the next call.
    this.#cancelReport ??= this.#host.after(RESPONSE_MS, () => this.#report());
    return false;
  }

  #report(): void {
    const skipped = this.#skipped;
    if (skipped === undefined) return;
    this.#cancelReport?.();
    this.#skipped = this.#cancelReport = undefined;
    for (const [origin, count] of skipped) this.#host.missed(origin, count);
  }
}
