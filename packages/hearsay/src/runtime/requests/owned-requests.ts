/**
 * Requests to the owner of a key, wherever it is.
 *
 *     ring.owner(key) ──▶ ask ──┬─ an answer, or an error that is final ──▶ done
 *           ▲                   └─ the owner is dead or has moved, and nothing has run
 *           └────── a moment later ──────┘
 *
 * After a death, the ring names the next owner when the cluster has declared the old one dead. Until then the request waits.
 * @module
 */
import { HearsayError, later, untilAborted } from "../../kernel/index.ts";
import type { NoOwnerReason } from "../../ownership/index.ts";
import type { Clock } from "../host/clock.ts";
import type { Ring } from "../ownership/ring.ts";
import type { AnswerStream } from "./answer-stream.ts";
import type { AskedRequests, Question } from "./asked-requests.ts";
import type { Pauses } from "./pauses.ts";
import { afterLostAttempt, isLost, RequestError } from "./request-error.ts";
import type { ResolvedRequestOptions } from "./request-options.ts";

/** A request to the owner of its key. */
export type OwnedQuestion = Omit<Question, "to" | "isRetry" | "key"> & { readonly key: string };

/** The first pause before the owner is looked up again, and the longest; it doubles. */
const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 200;

/** Errors after which a key may have another owner, if nothing has run. */
const MOVED: ReadonlySet<string> = new Set(["ERR_NO_OWNER", "ERR_SEND", "ERR_UNKNOWN_MEMBER"]);

/** Why this node names no owner now and will soon: it joins, has come back from a pause, or has just become the owner. */
const PASSING: ReadonlySet<unknown> = new Set<NoOwnerReason>(["notReady", "paused", "handover"]);

export class OwnedRequests {
  readonly #asked: AskedRequests;
  readonly #clock: Pick<Clock, "now">;
  readonly #pauses: Pauses;

  constructor(asked: AskedRequests, clock: Pick<Clock, "now">, pauses: Pauses) {
    this.#asked = asked;
    this.#clock = clock;
    this.#pauses = pauses;
  }

  /** Settles with the answer of the owner. */
  ask(ring: Ring, question: OwnedQuestion, options: ResolvedRequestOptions): Promise<unknown> {
    return this.#follow(ring, question, options, (asked, timeoutMs) => {
      return this.#asked.ask(asked, { ...options, timeoutMs });
    });
  }

  /** The values of the owner's answer. A stream that has begun does not move. */
  async *stream(
    ring: Ring,
    question: OwnedQuestion,
    options: ResolvedRequestOptions,
  ): AsyncGenerator<unknown, undefined> {
    let stream: AnswerStream<unknown> | undefined;
    try {
      const first = await this.#follow(ring, question, options, (asked) => {
        stream = this.#asked.stream(asked, options);
        return stream.next();
      });
      if (first.done === true || stream === undefined) return;
      yield first.value;
      yield* stream;
    } finally {
      await stream?.return();
    }
  }

  async #follow<T>(
    ring: Ring,
    question: OwnedQuestion,
    { timeoutMs, signal, retry }: ResolvedRequestOptions,
    ask: (question: Question, timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    const endsAt = later(this.#clock.now(), timeoutMs);
    let isRetry = false;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
      try {
        const to = ring.owner(question.key);
        const leftMs = Math.max(1, Math.ceil(endsAt - this.#clock.now()));
        return await ask({ ...question, to, isRetry }, leftMs);
      } catch (error) {
        const mayAskAgain = hasMoved(error) || (retry && isLost(error));
        const isLate = this.#clock.now() + pauseMs >= endsAt;
        if (!mayAskAgain) throw isRetry ? afterLostAttempt(error) : error;
        isRetry ||= isLost(error);
        if (isLate) throw outOfTime(error, timeoutMs, isRetry);
        await untilAborted(this.#pauses.wait(pauseMs), { signal });
      }
    }
  }
}

/** Whether another member may own the key, or will soon, and nothing has run. */
function hasMoved(error: unknown): boolean {
  if (error instanceof RequestError) return !error.mayHaveRun && MOVED.has(error.code);
  // This node's ring names no owner. If that does not change soon, the request fails with this reason.
  return error instanceof HearsayError && PASSING.has(error.received);
}

function outOfTime(error: unknown, timeoutMs: number, mayHaveRun: boolean): RequestError {
  const member = error instanceof RequestError ? error.member : undefined;
  const last = error instanceof Error ? error.message : String(error);
  const message = `no owner has answered within ${timeoutMs} ms: ${last}`;
  return new RequestError("ERR_TIMEOUT", message, member, mayHaveRun);
}
