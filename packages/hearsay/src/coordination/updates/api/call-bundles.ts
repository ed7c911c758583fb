/**
 * Sends the calls that a node makes together as one request, because a request costs more than the
 * decision of a call.
 *
 *     call, call, call ── one request ──▶ leader: `served-bundle.ts`
 *     outcomes         ◀── one answer, or parts if some calls must wait
 *
 * Invariants: calls leave in the order in which they were made, and no call waits for the outcome
 * of another. A call with an unknown outcome is sent again only if it has the option `retry`.
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import { later, within } from "../../../core/kernel/index.ts";
import type { AnswerStream } from "../../../cluster/requests/api/answer-stream.ts";
import type { NodeRequests } from "../../../cluster/requests/api/node-requests.ts";
import { RequestError, requestErrorOf } from "../../../cluster/requests/api/request-error.ts";
import { LARGE_VALUE_BYTES, UPDATE_REQUESTS } from "../../../cluster/requests/protocol/index.ts";
import type { RequestOptions } from "../../../runtime/options/request-options.ts";
import type { Rings } from "../../rings/api/rings.ts";
import type { AskedUpdate } from "../protocol/index.ts";
import type { CarriedRows } from "./carried-rows.ts";
import type { BundlePart, CallFailure } from "./served-bundle.ts";
import type { StrandedCalls } from "./stranded-calls.ts";

/** One attempt at a call. */
export interface CallAttempt {
  readonly request: AskedUpdate;
  readonly options: RequestOptions & { readonly timeoutMs: number };
  /** Whether the call stops waiting for a leader that has been replaced. */
  readonly isWatched: boolean;
  /** Returns the leader. A bundle uses the function of its first call. */
  readonly ownerOf: () => string;
}

interface BundledCall {
  readonly attempt: CallAttempt;
  readonly resolve: (answer: unknown) => void;
  readonly reject: (error: unknown) => void;
}

interface BundleParts {
  readonly node: {
    readonly requests: Pick<NodeRequests, "streamVia">;
    readonly rings: Pick<Rings, "clock">;
    readonly stranded: StrandedCalls;
  };
  readonly rows: Pick<CarriedRows, "mergeAnswer">;
  /** Whether a member accepts bundles. */
  accepts(member: string): boolean;
  sendAlone(attempt: CallAttempt): Promise<unknown>;
}

/** Ends an attempt that has had no effect, so that the call is sent again on its own. */
export const UNSENT: Error = new Error("the call must be sent again");

/** A bundle has the longest timeout of its calls, which differ by at most this much. */
const TIMEOUT_SPREAD_MS = 2;
/** The bytes of a request's field names and numbers. */
const FRAME_BYTES = 80;

export class CallBundles {
  readonly #parts: BundleParts;
  #calls: BundledCall[] = [];
  #wasShared = false;

  constructor(parts: BundleParts) {
    this.#parts = parts;
  }

  /**
   * Whether several calls were gathered the last time. The next call should then wait for others
   * too, or the leader would commit it alone.
   */
  get wasShared(): boolean {
    return this.#wasShared;
  }

  /** Sends a call with those that follow before the next microtask, and resolves with its answer. */
  add(attempt: CallAttempt): Promise<unknown> {
    if (this.#calls.length === 0) void Promise.resolve().then(() => this.flush());
    return new Promise((resolve, reject) => void this.#calls.push({ attempt, resolve, reject }));
  }

  /** Sends the gathered calls now. */
  flush(): void {
    if (this.#calls.length === 0) return;
    const gathered = this.#calls;
    this.#calls = [];
    this.#wasShared = gathered.length > 1;
    for (const calls of bundlesOf(gathered)) {
      const { attempt, resolve } = calls[0] as BundledCall;
      if (calls.length === 1) resolve(this.#parts.sendAlone(attempt));
      else void this.#send(attempt, calls);
    }
  }

  async #send(first: CallAttempt, calls: readonly BundledCall[]): Promise<void> {
    const { node, accepts } = this.#parts;
    const { ownerOf } = first;
    const { retry = false } = first.options;
    const send = (route: () => string): Promise<void> =>
      this.#exchange(calls, retry, () => {
        const leader = route();
        if (!accepts(leader)) throw UNSENT;
        return leader;
      });
    try {
      await (first.isWatched ? node.stranded.watch(ownerOf, send) : send(ownerOf));
    } catch (error) {
      // A stream is not retried after its first part, and one large answer can end it.
      const mayRepeat = retry && error instanceof RequestError;
      const reason = mayRepeat && error.code !== "ERR_TIMEOUT" ? UNSENT : error;
      // This has no effect on the calls that have their outcome.
      for (const { reject } of calls) reject(reason);
    }
  }

  async #exchange(
    calls: readonly BundledCall[],
    retry: boolean,
    route: () => string,
  ): Promise<void> {
    const { node, rows } = this.#parts;
    const { clock } = node.rings;
    const timeoutMs = Math.max(...calls.map(({ attempt }) => attempt.options.timeoutMs));
    const at = later(clock.now(), timeoutMs);
    let leader: string | undefined;
    const parts = node.requests.streamVia(
      () => (leader = route()),
      UPDATE_REQUESTS,
      " ",
      calls.map(({ attempt }) => attempt.request),
      { timeoutMs, retry },
    ) as AnswerStream<BundlePart>;
    // Each part restarts the timeout of a stream, but must not prolong the remaining calls.
    const onTimeout = (): never => {
      void parts.return();
      const message = `${leader} has not answered within ${timeoutMs} ms`;
      throw new RequestError("ERR_TIMEOUT", message, leader, true);
    };
    for (let left = calls.length; left > 0;) {
      const next = parts.next();
      const { value: part } = await (left === calls.length
        ? next
        : within(next, { deadline: { clock, at, onTimeout } }));
      if (part === undefined)
        throw new RequestError("ERR_UNANSWERED", `${leader} has omitted an answer`, leader, true);
      if (part.key !== undefined) rows.mergeAnswer(part.key, part.rows);
      for (const [index, answer, failure] of part.outcomes) {
        if (failure === undefined) calls[index]?.resolve(answer);
        else calls[index]?.reject(errorOf(failure, leader, retry));
      }
      left -= part.outcomes.length;
    }
  }
}

/** A bundle stays small, so that it passes bulk data as its calls would. */
function bundlesOf(calls: readonly BundledCall[]): BundledCall[][] {
  const bundles: BundledCall[][] = [];
  let bundle: BundledCall[] = [];
  let bytes = 0;
  for (const call of calls) {
    const own = bytesOf(call.attempt.request);
    const first = bundle[0]?.attempt;
    if (first === undefined || bytes + own >= LARGE_VALUE_BYTES || !mayShare(first, call.attempt)) {
      bundles.push((bundle = []));
      bytes = 0;
    }
    bundle.push(call);
    bytes += own;
  }
  return bundles;
}

function mayShare(a: CallAttempt, b: CallAttempt): boolean {
  return (
    a.request.rule === b.request.rule &&
    (a.request.rows === undefined) === (b.request.rows === undefined) &&
    a.isWatched === b.isWatched &&
    a.options.retry === b.options.retry &&
    Math.abs(a.options.timeoutMs - b.options.timeoutMs) <= TIMEOUT_SPREAD_MS
  );
}

/** Estimates the size of a request as JSON. */
function bytesOf(request: AskedUpdate): number {
  const { store, key, rows = "" } = request;
  const bytes = FRAME_BYTES + utf8Size(store) + utf8Size(key) + rows.length;
  if ("amount" in request) return bytes;
  const { before, after = "" } = request;
  return before.reduce((sum, { length }) => sum + length, bytes + FRAME_BYTES / 2 + after.length);
}

/** Returns the error that the call would have got in a request of its own. */
function errorOf(failure: CallFailure, member: string | undefined, mayRepeat: boolean): Error {
  const isRefused = !failure.mayHaveRun || (mayRepeat && failure.code === "ERR_UNANSWERED");
  return isRefused ? UNSENT : requestErrorOf({ member, ...failure });
}
