/**
 * The leader's answer to a bundle of calls (`call-bundles.ts`). An outcome is sent as soon as it is
 * known, because the other calls may wait for a turn that this outcome ends.
 * @module
 */
import type { Thrown } from "../../../core/kernel/index.ts";
import type { RequestFailed } from "../../../cluster/requests/protocol/index.ts";
import type { Row } from "../../../gossip/crdt/index.ts";
import type { AskedUpdate, UpdateSettled } from "../protocol/index.ts";
import { carriesRows, withoutValues } from "./carried-rows.ts";
import type { CarriedRows } from "./carried-rows.ts";

export type CallFailure = Pick<RequestFailed, "code" | "message" | "mayHaveRun" | "thrown">;
type Outcome = readonly [index: number, answer: unknown, failure?: CallFailure];

export interface BundlePart {
  readonly outcomes: readonly Outcome[];
  /** The rows of the keys that were written, and one of those keys. */
  readonly rows: string;
  readonly key: string | undefined;
}

/** A part ends before the outcome that would exceed this size. */
const PART_BYTES = 32 << 10;

export class ServedBundle {
  readonly #calls: readonly AskedUpdate[];
  readonly #firstId: number;
  readonly #rows: CarriedRows;
  /** The outcomes that have not been sent. */
  readonly #settled: UpdateSettled[] = [];
  #unsent: number;
  #wake: (() => void) | undefined;

  /** The calls have consecutive ids. */
  constructor(calls: readonly AskedUpdate[], firstId: number, rows: CarriedRows) {
    this.#calls = calls;
    this.#firstId = firstId;
    this.#rows = rows;
    this.#unsent = calls.length;
  }

  readonly settle = (outcome: UpdateSettled): void => {
    this.#settled.push(outcome);
    this.#wake?.();
    this.#wake = undefined;
  };

  /** Resolves with the only part, or with a stream of parts. */
  async answer(): Promise<BundlePart | AsyncGenerator<BundlePart>> {
    const first = await this.#next();
    return this.#unsent === 0 ? first : this.#stream(first);
  }

  async *#stream(first: BundlePart): AsyncGenerator<BundlePart> {
    yield first;
    while (this.#unsent > 0) yield await this.#next();
  }

  async #next(): Promise<BundlePart> {
    if (this.#settled.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve));
    const outcomes: Outcome[] = [];
    const rows: Row<unknown>[] = [];
    let key: string | undefined;
    let bytes = 0;
    for (const settled of this.#settled) {
      const index = settled.id - this.#firstId;
      const asked = this.#calls[index] as AskedUpdate;
      const isCarried = carriesRows(asked, settled.answer);
      const answer = isCarried ? withoutValues(settled.answer) : settled.answer;
      const own = isCarried && asked.key !== key ? this.#rows.at(asked.key) : [];
      bytes += this.#rows.sizeOf(own);
      if (typeof answer === "object")
        for (const { length } of answer?.values ?? []) bytes += length;
      if (bytes > PART_BYTES && outcomes.length > 0) break;
      outcomes.push(answer === undefined ? [index, null, failureOf(settled)] : [index, answer]);
      rows.push(...own);
      if (isCarried) key = asked.key;
    }
    this.#settled.splice(0, outcomes.length);
    this.#unsent -= outcomes.length;
    return { outcomes, rows: this.#rows.encode(rows), key };
  }
}

function failureOf({ refusal, error }: UpdateSettled): CallFailure {
  if (refusal) return { code: refusal.code, message: refusal.message, mayHaveRun: refusal.hasRun };
  const { message, ...thrown } = error as Thrown;
  return { code: "ERR_HANDLER", message, mayHaveRun: true, thrown };
}
