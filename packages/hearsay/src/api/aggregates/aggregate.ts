/**
 * An aggregate: statistics over one number from each node.
 *
 *     value() ──▶ epoch ──▶ epoch ──▶ …      each with the values of its beginning
 *                   └──▶ result  └──▶ result      mean · sum · count · min · max · variance · quantiles
 *
 * Made by `node.aggregate`. Every node that defines it computes the same result, without a central
 * collector.
 * @module
 */
import { quantileOf } from "../../protocols/state/aggregation/index.ts";
import type { Aggregated, AggregateResult } from "../../protocols/state/aggregation/index.ts";
import { checkOptions, Waiters } from "../../core/kernel/index.ts";
import type { AbortOptions } from "../../core/kernel/index.ts";
import { Emitter } from "../events/emitter.ts";
import type { EventBuffer, MissedEvents, Unsubscribe } from "../events/emitter.ts";

/** What an aggregate needs of its node. */
export interface AggregatePorts {
  /** The machine's result; `undefined` while the node does not run. */
  result(inProgress: boolean): AggregateResult | undefined;
  withdraw(): void;
  /** Asks for the results of the next epochs. */
  want(): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

export class Aggregate {
  readonly name: string;
  readonly #ports: AggregatePorts;
  readonly #emitter: Emitter<Aggregated>;
  readonly #waiting = new Waiters<AggregateResult>();
  /** Handlers and iterators. */
  #readers = 0;
  /** Why there are no further results. */
  #ended: Error | undefined;

  constructor(name: string, ports: AggregatePorts) {
    this.name = name;
    this.#ports = ports;
    this.#emitter = new Emitter(ports.onError);
  }

  /** The result of the latest epoch; `undefined` before the first one has ended. */
  result(): AggregateResult | undefined {
    const result = this.#ports.result(false);
    return result?.settled === true ? result : undefined;
  }

  /**
   * The estimate of the present epoch: newer than `result()`, but less exact, most of all at the
   * start of an epoch.
   */
  estimate(): AggregateResult | undefined {
    return this.#ports.result(true);
  }

  // One number of the last result.

  /** The mean of all values in the latest result. */
  get mean(): number | undefined {
    return this.result()?.mean;
  }

  /** The sum of all values in the latest result. */
  get sum(): number | undefined {
    return this.result()?.sum;
  }

  /** Estimated number of nodes with a value. */
  get count(): number | undefined {
    return this.result()?.count;
  }

  /** The least value in the latest result. */
  get min(): number | undefined {
    return this.result()?.min;
  }

  /** The greatest value in the latest result. */
  get max(): number | undefined {
    return this.result()?.max;
  }

  /** The variance of the values in the latest result. */
  get variance(): number | undefined {
    return this.result()?.variance;
  }

  /** The value below which a share `q` in `0..1` of all values lies, to within `quantileError` of the result. */
  quantile(q: number): number | undefined {
    const result = this.result();
    return result?.sketch && quantileOf(result.sketch, q, result);
  }

  /**
   * The result of the next epoch that ends here. If no node has a value, none comes: give a
   * `signal` with a time-out.
   * @throws HearsayError `ERR_STATE` when the aggregate is closed or the node stopped first
   */
  next(options: AbortOptions = {}): Promise<AggregateResult> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    this.#ports.want();
    return this.#waiting.wait(options);
  }

  /** Calls `handler` with every result from now on, until you call the returned function. */
  subscribe(handler: (result: AggregateResult) => void): Unsubscribe {
    this.#begin();
    const off = this.#emitter.on("aggregated", ({ result }) => handler(result));
    let subscribed = true;
    return () => {
      if (!subscribed) return;
      subscribed = false;
      this.#readers--;
      off();
    };
  }

  /**
   * All results from now on, for `for await`, as events `aggregated`. If the reader is slower than
   * `buffer` allows, the oldest are dropped, and an item `missed` has their number.
   */
  results(buffer: Partial<EventBuffer> = {}): AsyncIterableIterator<Aggregated | MissedEvents> {
    this.#begin();
    return this.#emitter.events({ ...this.#ports.buffer, ...checkOptions(buffer) }, () => {
      this.#readers--;
    });
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<Aggregated | MissedEvents> {
    return this.results();
  }

  /** Stops taking part. The value of this node counts until the next epoch. */
  close(): void {
    this.#ports.withdraw();
  }

  /** @internal */
  deliver(event: Aggregated): void {
    this.#waiting.resolve(event.result);
    this.#emitter.emit(event);
    this.renew();
  }

  /** @internal Repeats the request for results, which expires after some epochs. */
  renew(): void {
    if (this.#readers > 0 || this.#waiting.size > 0) this.#ports.want();
  }

  #begin(): void {
    this.#readers++;
    this.#ports.want();
  }

  /** @internal Ends every iterator. */
  end(error: Error): void {
    this.#ended ??= error;
    this.#waiting.reject(error);
    this.#emitter.close();
  }
}
