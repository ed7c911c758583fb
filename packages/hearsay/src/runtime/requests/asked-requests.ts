/**
 * The requests that the application of this node has made, each as a promise or a stream.
 *
 *     ask ──▶ command request ──▶ machine ──▶ requestAnswered, requestFailed ──▶ the promise settles
 *                                        └──▶ requestPart …, requestEnded ─────▶ the stream goes on, and ends
 *     signal aborts, stream is left ──▶ command cancel
 *
 * @module
 */
import type { AbortSignalLike } from "../../kernel/index.ts";
import type {
  EncodedValue,
  RequestCommand,
  RequestFailed,
  RequestsCommand,
  RequestsEvent,
} from "../../requests/index.ts";
import { AnswerStream } from "./answer-stream.ts";
import { RequestError } from "./request-error.ts";
import type { ResolvedRequestOptions } from "./request-options.ts";
import { decodeValue } from "./request-value.ts";

/** A request and its receiver. */
export type Question = Omit<RequestCommand, "type" | "id" | "isStream" | "timeoutMs">;

type Limits = Pick<ResolvedRequestOptions, "timeoutMs" | "signal">;

interface AskedRequest {
  readonly to: string;
  /** The whole answer, where the request is no stream. */
  readonly answered?: (value: EncodedValue) => void;
  readonly stream?: AnswerStream<unknown>;
  readonly failed: (error: unknown) => void;
  /** Takes the listener off the caller's signal. */
  readonly release: (() => void) | undefined;
}

export class AskedRequests {
  readonly #command: (command: RequestsCommand) => void;
  readonly #open = new Map<number, AskedRequest>();
  #count = 0;

  constructor(command: (command: RequestsCommand) => void) {
    this.#command = command;
  }

  /** Settles with the answer. */
  ask(question: Question, limits: Limits): Promise<unknown> {
    return new Promise((resolve, failed) => {
      const answered = (value: EncodedValue): void => {
        try {
          resolve(decodeValue(value));
        } catch (error) {
          failed(error);
        }
      };
      this.#begin(question, limits, { answered, failed });
    });
  }

  /** A stream with the values of the answer. */
  stream(question: Question, limits: Limits): AnswerStream<unknown> {
    const id = this.#count + 1;
    const stream: AnswerStream<unknown> = new AnswerStream({
      take: (bytes) => this.#command({ type: "take", id, bytes }),
      cancel: () => this.#cancel(id),
    });
    this.#begin(question, limits, { stream, failed: (error) => stream.fail(error) });
    return stream;
  }

  /** Takes an event of the machine; false for one of another kind. */
  deliver(event: RequestsEvent): boolean {
    switch (event.type) {
      case "requestAnswered": {
        const asked = this.#end(event.id);
        if (asked?.stream === undefined) asked?.answered?.(event);
        else asked.stream.finish(event);
        return true;
      }
      case "requestPart":
        this.#open.get(event.id)?.stream?.push(event);
        return true;
      case "requestEnded":
        this.#end(event.id)?.stream?.end();
        return true;
      case "requestFailed": {
        const asked = this.#end(event.id);
        asked?.failed(errorOf(event, asked.to));
        return true;
      }
      default:
        return false;
    }
  }

  /** None of them will be answered. */
  failAll(error: Error): void {
    for (const id of this.#open.keys()) this.#end(id)?.failed(error);
  }

  #begin(
    question: Question,
    { timeoutMs, signal }: Limits,
    asked: Pick<AskedRequest, "answered" | "stream" | "failed">,
  ): void {
    const id = ++this.#count;
    if (signal?.aborted === true) return asked.failed(signal.reason);
    const release = signal && this.#listen(id, signal);
    this.#open.set(id, { ...asked, to: question.to, release });
    const isStream = asked.stream !== undefined;
    try {
      this.#command({ ...question, type: "request", id, isStream, timeoutMs });
    } catch (error) {
      this.#end(id)?.failed(error);
    }
  }

  #listen(id: number, signal: AbortSignalLike): () => void {
    const abort = (): void => {
      const asked = this.#cancel(id);
      asked?.failed(signal.reason);
    };
    signal.addEventListener("abort", abort);
    return () => signal.removeEventListener("abort", abort);
  }

  #cancel(id: number): AskedRequest | undefined {
    const asked = this.#end(id);
    if (asked !== undefined) this.#command({ type: "cancel", id });
    return asked;
  }

  #end(id: number): AskedRequest | undefined {
    const asked = this.#open.get(id);
    this.#open.delete(id);
    asked?.release?.();
    return asked;
  }
}

function errorOf({ code, message, mayHaveRun }: RequestFailed, member: string): RequestError {
  return new RequestError(code, message, member, mayHaveRun);
}
