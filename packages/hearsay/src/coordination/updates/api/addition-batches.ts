/**
 * Sends the additions that a program starts together in one request, because a request costs more
 * than the addition itself.
 *
 * The first addition is sent alone and at once. The additions that follow in the same synchronous
 * code form a batch. A batch gets a single attempt: each of its additions that has certainly not
 * run continues as an ordinary request, with the ordinary retries.
 * @see served-batches.ts for the leader's side
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import { later, RESPONSE_MS, within } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { errorOf } from "../../../cluster/requests/api/node-requests.ts";
import type { NodeRequests } from "../../../cluster/requests/api/node-requests.ts";
import { RequestError } from "../../../cluster/requests/api/request-error.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import type { CheckedUpdateOptions } from "../../../gossip/maps/api/write-options.ts";
import { ADDITION_REQUESTS } from "./served-batches.ts";
import type { AdditionBatch, BatchedAddition, BatchOutcome } from "./served-batches.ts";

export interface BatchDependencies {
  readonly store: string;
  readonly requests: Pick<NodeRequests, "streamFrom" | "survey">;
  readonly clock: Clock;
  /** Returns the map's policy, and its leader if an update can be sent to that leader now. */
  route(): { readonly rule: string; readonly usableLeader?: string | undefined };
  /** Sends an addition as an ordinary request. */
  sendAlone(addition: BatchedAddition, limits: Limits): Promise<number>;
}

type Limits = Pick<CheckedUpdateOptions, "timeoutMs" | "signal">;

interface Call {
  readonly addition: BatchedAddition;
  resolve(sum: number | Promise<number>): void;
  reject(error: unknown): void;
}

interface Batch {
  readonly leader: string;
  readonly rule: string;
  readonly timeoutMs: number;
  readonly endsAt: Instant;
  /** The calls that have no outcome yet, by their position in the request. */
  readonly calls: Map<number, Call>;
  bytes: number;
}

/**
 * The maximum size of the additions of one batch. The request must stay below 8 KiB, because later
 * requests may overtake a larger one.
 */
const BATCH_BYTES = 6000;
/** The maximum size of an addition as JSON, without its key. */
const ADDITION_BYTES = 36;
/** Further additions are sent alone, so that the limits of requests apply to them. */
const MAX_OPEN_BATCHES = 64;
/** How long a leader that takes no batches is not asked again. It may be upgraded meanwhile. */
const ASK_AGAIN_MS = 60_000;

const INCOMPLETE = "no answer: the leader has left out an addition";

export class AdditionBatches {
  readonly #dependencies: BatchDependencies;
  #isGathering = false;
  #batch: Batch | undefined;
  #openBatches = 0;
  /** The latest leader that was asked whether it takes batches. A leader of version 0.8 does not. */
  #asked: { readonly leader: string; readonly at: Instant; takesBatches: boolean } | undefined;

  constructor(dependencies: BatchDependencies) {
    this.#dependencies = dependencies;
  }

  add(addition: BatchedAddition, limits: Limits): Promise<number> {
    const bytes = this.#isGathering ? utf8Size(JSON.stringify(addition[0])) + ADDITION_BYTES : 0;
    const batch = this.#isGathering ? this.#batchFor(bytes, limits) : this.#gather();
    if (batch === undefined) return this.#dependencies.sendAlone(addition, limits);
    batch.bytes += bytes;
    return new Promise((resolve, reject) => {
      batch.calls.set(batch.calls.size, { addition, resolve, reject });
    });
  }

  /** Sends the gathered additions. Call it before any other request, which must not overtake them. */
  flush(): void {
    const batch = this.#batch;
    this.#batch = undefined;
    if (batch === undefined) return;
    if (batch.calls.size > 1) void this.#send(batch);
    else for (const call of batch.calls.values()) this.#sendAlone(call, batch.timeoutMs);
  }

  #gather(): undefined {
    const { clock } = this.#dependencies;
    this.#isGathering = true;
    if (clock.soon === undefined) void Promise.resolve().then(this.#endGathering);
    else clock.soon(this.#endGathering);
  }

  readonly #endGathering = (): void => {
    this.#isGathering = false;
    this.flush();
  };

  /** Returns the batch for an addition, or `undefined` if the addition must be sent alone. */
  #batchFor(bytes: number, { timeoutMs, signal }: Limits): Batch | undefined {
    // An abort must be able to withdraw its own request.
    if (signal !== undefined) return undefined;
    if (this.#batch?.timeoutMs === timeoutMs && this.#batch.bytes + bytes <= BATCH_BYTES)
      return this.#batch;
    this.flush();
    if (this.#openBatches >= MAX_OPEN_BATCHES) return undefined;
    const { rule, usableLeader: leader } = this.#dependencies.route();
    if (leader === undefined || !this.#takesBatches(leader)) return undefined;
    const endsAt = later(this.#dependencies.clock.now(), timeoutMs);
    return (this.#batch = { leader, rule, timeoutMs, endsAt, calls: new Map(), bytes: 0 });
  }

  /** Whether the leader is known to take batches. If that is unknown, the leader is asked. */
  #takesBatches(leader: string): boolean {
    const { clock, requests } = this.#dependencies;
    const known = this.#asked?.leader === leader ? this.#asked : undefined;
    if (known !== undefined && (known.takesBatches || clock.now() < known.at + ASK_AGAIN_MS))
      return known.takesBatches;
    const asked = { leader, at: clock.now(), takesBatches: false };
    this.#asked = asked;
    requests
      .survey(leader, ADDITION_REQUESTS, null, { timeoutMs: 10 * RESPONSE_MS })
      .then((answer) => void (asked.takesBatches = answer === true), noop);
    return false;
  }

  async #send(batch: Batch): Promise<void> {
    const { store, requests, clock } = this.#dependencies;
    const { leader, rule, timeoutMs, endsAt, calls } = batch;
    const additions = Array.from(calls.values(), ({ addition }) => addition);
    const request: AdditionBatch = { store, rule, additions };
    // Each part restarts the timeout of a stream, so the later parts need their own deadline.
    const onTimeout = (): never => {
      const message = `${leader} has not answered within ${timeoutMs} ms`;
      throw new RequestError("ERR_TIMEOUT", message, leader, true);
    };
    let parts: AsyncIterator<unknown> | undefined;
    this.#openBatches++;
    try {
      parts = requests.streamFrom(leader, ADDITION_REQUESTS, request, { timeoutMs });
      for (
        let limits = {};
        calls.size > 0;
        limits = { deadline: { clock, at: endsAt, onTimeout } }
      ) {
        const { done, value } = await within(parts.next(), limits);
        if (done === true) throw new RequestError("ERR_UNANSWERED", INCOMPLETE, leader, true);
        for (const outcome of value as BatchOutcome[]) this.#settle(batch, outcome);
      }
    } catch (error) {
      // A request that could not even begin has not run either.
      const mayHaveRun =
        parts !== undefined && !(error instanceof RequestError && !error.mayHaveRun);
      if (!mayHaveRun) this.#asked = undefined;
      for (const call of calls.values()) this.#fail(batch, call, copyOf(error), mayHaveRun);
    } finally {
      this.#openBatches--;
      void parts?.return?.();
    }
  }

  #settle(batch: Batch, [position, result]: BatchOutcome): void {
    const call = batch.calls.get(position);
    if (call === undefined) return;
    batch.calls.delete(position);
    if (typeof result === "number") return call.resolve(result);
    this.#fail(batch, call, errorOf({ ...result, member: batch.leader }), result.mayHaveRun);
  }

  #fail({ endsAt }: Batch, call: Call, error: unknown, mayHaveRun: boolean): void {
    const leftMs = Math.ceil(endsAt - this.#dependencies.clock.now());
    const isLate = error instanceof RequestError && error.code === "ERR_TIMEOUT";
    if (mayHaveRun || isLate) call.reject(error);
    else this.#sendAlone(call, Math.max(1, leftMs));
  }

  #sendAlone({ addition, resolve }: Call, timeoutMs: number): void {
    resolve(this.#dependencies.sendAlone(addition, { timeoutMs, signal: undefined }));
  }
}

/** Each call needs its own error, because an error gets the stack frames of its caller. */
function copyOf(error: unknown): unknown {
  if (!(error instanceof RequestError)) return error;
  const { code, message, member, mayHaveRun, cause } = error;
  return new RequestError(code, message, member, mayHaveRun, cause);
}
