/**
 * An aggregate computes statistics over one number from each node.
 *
 *     value() ──▶ epoch ──▶ epoch ──▶ …      each epoch samples the values at its start
 *                   └──▶ result  └──▶ result
 *
 * A result has the mean, sum, count, minimum, maximum, variance and quantiles. `node.aggregate`
 * creates an aggregate. Every node that defines it computes the same result, without a central
 * collector.
 * @module
 */
import { quantileOf } from "../protocol/index.ts";
import type { Aggregated, AggregateResult } from "../protocol/index.ts";
import { ONLY_SIGNAL, checkOptions, Waiters } from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import { Emitter } from "../../../runtime/events/emitter.ts";
import { bufferOf } from "../../../runtime/options/option-helpers.ts";
import type { EventBuffer, MissedEvents } from "../../../runtime/events/emitter.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import { signalOf } from "../../../runtime/events/subscriptions.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";

/** The dependencies that an aggregate requires of its node. */
export interface AggregateDependencies {
  /** @internal */
  readonly calls: Calls;
  /** Returns the protocol's result, or `undefined` while the node is not running. */
  result(inProgress: boolean): AggregateResult | undefined;
  withdraw(): void;
  /** Requests the results of the next epochs. */
  want(): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

/** Cluster-wide statistics of one number per node, returned by `node.aggregate`. */
export class Aggregate {
  readonly name: string;
  readonly #dependencies: AggregateDependencies;
  readonly #emitter: Emitter<Aggregated>;
  readonly #waiting = new Waiters<AggregateResult>();
  /** The number of active subscriptions and iterators. */
  #readers = 0;
  /** The error that explains why there will be no further results. */
  #ended: Error | undefined;

  constructor(name: string, dependencies: AggregateDependencies) {
    this.name = name;
    this.#dependencies = dependencies;
    this.#emitter = new Emitter(dependencies.onError, undefined, dependencies.calls);
  }

  /**
   * Returns the result of the last completed epoch, or `undefined` before the first epoch has
   * ended.
   */
  result(): AggregateResult | undefined {
    const result = this.#dependencies.result(false);
    return result?.settled === true ? result : undefined;
  }

  /**
   * Returns the estimate of the current epoch. It is newer than `result()` but less accurate,
   * especially early in an epoch.
   */
  estimate(): AggregateResult | undefined {
    return this.#dependencies.result(true);
  }

  // Each of the following getters returns one field of the latest result.

  /** The mean of all values in the latest result. */
  get mean(): number | undefined {
    return this.result()?.mean;
  }

  /** The sum of all values in the latest result. */
  get sum(): number | undefined {
    return this.result()?.sum;
  }

  /** The estimated number of nodes that contribute a value. */
  get count(): number | undefined {
    return this.result()?.count;
  }

  /** The minimum value in the latest result. */
  get min(): number | undefined {
    return this.result()?.min;
  }

  /** The maximum value in the latest result. */
  get max(): number | undefined {
    return this.result()?.max;
  }

  /** The variance of the values in the latest result. */
  get variance(): number | undefined {
    return this.result()?.variance;
  }

  /**
   * Returns the `q` quantile of all values, for `q` from 0 to 1. It is accurate to within the
   * result's `quantileError`.
   */
  quantile(q: number): number | undefined {
    const result = this.result();
    return result?.sketch && quantileOf(result.sketch, q, result);
  }

  /**
   * Resolves with the result of the next epoch that ends on this node. If no node contributes a
   * value, the promise stays pending, so pass a `signal` with a timeout.
   * @throws HearsayError `ERR_STATE` if the aggregate is closed or the node stops first
   */
  next(options: AbortOptions = {}): Promise<AggregateResult> {
    return this.#dependencies.calls.run(() => {
      checkOptions(options, ONLY_SIGNAL);
      if (this.#ended !== undefined) return Promise.reject(this.#ended);
      this.#dependencies.want();
      return this.#waiting.wait(options);
    }, options);
  }

  /** Calls `handler` with every future result, until you call the returned function. */
  subscribe(
    handler: (result: AggregateResult) => void,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    return this.#emitter.subscriptions.add(signalOf(options), () => {
      this.#begin();
      const off = this.#emitter.on("aggregated", ({ result }) => handler(result));
      return () => {
        this.#readers--;
        off();
      };
    });
  }

  /**
   * Returns an async iterator over all future results, as `aggregated` events. If the reader is too
   * slow and the buffer overflows, the oldest results are dropped, and a `missed` item reports
   * their number.
   */
  results(
    buffer: Partial<EventBuffer> & SubscriptionOptions = {},
  ): AsyncIterableIterator<Aggregated | MissedEvents> & Disposable {
    const limits = bufferOf(this.#dependencies.buffer, buffer);
    this.#begin();
    return this.#emitter.events(limits, () => {
      this.#readers--;
    });
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<Aggregated | MissedEvents> {
    return this.results();
  }

  /** Stops contributing to the aggregate. This node's value still counts until the next epoch. */
  close(): void {
    this.#dependencies.withdraw();
  }

  /** @internal */
  deliver(event: Aggregated): void {
    this.#waiting.resolve(event.result);
    this.#emitter.emit(event);
    this.renew();
  }

  /** @internal Repeats the request for results, which expires after some epochs. */
  renew(): void {
    if (this.#readers > 0 || this.#waiting.size > 0) this.#dependencies.want();
  }

  #begin(): void {
    this.#readers++;
    this.#dependencies.want();
  }

  /** @internal Ends every iterator. */
  end(error: Error): void {
    this.#ended ??= error;
    this.#waiting.reject(error);
    this.#emitter.close();
  }
}
