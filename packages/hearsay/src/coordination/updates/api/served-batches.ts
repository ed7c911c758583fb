/**
 * The leader's side of a batch of additions, and the format of its request.
 *
 * Each addition is a separate call of the state machine, with its own outcome. An addition can wait
 * for seconds while another caller has the turn on its key. That must not delay the other additions,
 * so the answer has several parts if the outcomes arrive at different times.
 * @see addition-batches.ts for the caller's side
 * @module
 */
import { describeThrown } from "../../../core/kernel/index.ts";
import { HandlerRefusal } from "../../../cluster/requests/api/handlers.ts";
import type { RequestFailed } from "../../../cluster/requests/protocol/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { AskedUpdate } from "../protocol/index.ts";

/**
 * The name of the requests that carry batches. The value `null` asks whether the member takes
 * batches. A node of version 0.8 has no such handler, and so refuses the request.
 */
export const ADDITION_REQUESTS = "hearsay.additions";

/**
 * A node takes batches only if its answers may have this size, which is enough for a batch in which
 * all additions fail.
 */
export const BATCH_ANSWER_BYTES: number = 256 << 10;

export type BatchedAddition = readonly [key: string, amount: number, ttlMs?: number];

export interface AdditionBatch {
  readonly store: string;
  /** The caller's policy. */
  readonly rule: string;
  readonly additions: readonly BatchedAddition[];
}

type AdditionFailure = Pick<RequestFailed, "code" | "message" | "mayHaveRun" | "thrown">;

/** Each part of the answer is an array of outcomes. */
export type BatchOutcome = readonly [position: number, result: number | AdditionFailure];

/** Receives the outcome of a call of the state machine. */
export interface OpenCall {
  resolve(answer: unknown): void;
  reject(error: Error): void;
}

/**
 * Returns the calls of a batch.
 * @throws Error if the batch is malformed
 */
export function callsOf({ store, rule, additions }: AdditionBatch): AskedUpdate[] {
  if (!Array.isArray(additions) || additions.length === 0 || !additions.every(isAddition))
    throw new Error("malformed update request");
  return additions.map(([key, amount, ttlMs]) => ({ store, rule, key, amount, ttlMs }));
}

function isAddition(given: unknown): given is BatchedAddition {
  return Array.isArray(given) && typeof given[0] === "string" && typeof given[1] === "number";
}

/** Collects the outcomes of a batch. */
export class BatchAnswer {
  #missing: number;
  readonly #outcomes: BatchOutcome[] = [];
  #wake: () => void = noop;

  constructor(count: number) {
    this.#missing = count;
  }

  callAt(position: number): OpenCall {
    return {
      resolve: (sum) => this.#add([position, sum as number]),
      reject: (error) => this.#add([position, failureOf(error)]),
    };
  }

  /** Resolves with the only part, or with a stream of parts. */
  async result(): Promise<BatchOutcome[] | AsyncIterable<BatchOutcome[]>> {
    await this.#arrival();
    return this.#missing === 0 ? this.#outcomes : this.#parts();
  }

  async *#parts(): AsyncIterable<BatchOutcome[]> {
    while (this.#missing + this.#outcomes.length > 0) {
      await this.#arrival();
      yield this.#outcomes.splice(0);
    }
  }

  #arrival(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#outcomes.length > 0) resolve();
      else this.#wake = resolve;
    });
  }

  #add(outcome: BatchOutcome): void {
    this.#missing--;
    if (this.#outcomes.push(outcome) === 1) this.#wake();
  }
}

function failureOf(error: Error): AdditionFailure {
  if (HandlerRefusal.is(error))
    return { code: error.code, message: error.message, mayHaveRun: error.hasRun };
  const { message, name, code } = describeThrown(error);
  return { code: "ERR_HANDLER", message, mayHaveRun: true, thrown: { name, code } };
}
