/**
 * Connects the aggregates of a gossip node to `AggregateRelay`.
 * @module
 */
import { HearsayError, optionError } from "../../../core/kernel/index.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import { EVENT_BUFFER_OPTIONS } from "../../../runtime/events/emitter.ts";
import type { Troubles } from "../../../runtime/events/troubles.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { AggregateRelayEvent } from "../../aggregate-relay/index.ts";
import type { Aggregate } from "../../aggregation/api/aggregate.ts";
import { Aggregates } from "../../aggregation/api/aggregates.ts";
import type { AggregateOptions, AggregateValue } from "../../aggregation/api/aggregates.ts";
import { MAX_AGGREGATES } from "../../aggregation/protocol/index.ts";
import type { AggregateResult } from "../../aggregation/protocol/index.ts";
import type { RunningGossip } from "./running-gossip.ts";

export class GossipAggregates {
  readonly #troubles: Troubles;
  readonly #defined: Aggregates;
  #node: RunningGossip | undefined;

  constructor(calls: Calls, troubles: Troubles) {
    this.#troubles = troubles;
    this.#defined = new Aggregates({
      calls,
      command: (command) => {
        const { driver, aggregates } = this.#node ?? {};
        if (aggregates !== undefined) driver?.command(aggregates.name, command);
      },
      result: (name, inProgress) =>
        this.#node?.aggregates?.averaging.result(name, this.#node.ports.clock.now(), inProgress),
      onError: (error) => troubles.threw("the function of an aggregate", error),
      buffer: EVENT_BUFFER_OPTIONS.defaults,
    });
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  define(name: string, value: AggregateValue, options: AggregateOptions): Aggregate {
    this.#checkLetter();
    return this.#defined.define(name, value, options);
  }

  /**
   * Returns the usage of the aggregate limit, which also counts the aggregates that the node only
   * relays.
   */
  capacities(): Capacity[] {
    const used = this.#node?.aggregates?.used ?? this.#defined.all().length;
    return [{ kind: "aggregates", used, limit: MAX_AGGREGATES }];
  }

  results(): AggregateResult[] {
    return this.#defined.all().flatMap((aggregate) => aggregate.result() ?? []);
  }

  start(node: RunningGossip): void {
    this.#node = node;
    if (this.#defined.all().length > 0) this.#checkLetter();
    this.#defined.start();
  }

  deliver({ event }: AggregateRelayEvent): void {
    switch (event.type) {
      case "aggregateSkipped": {
        const message = `this node has no room for aggregate ${JSON.stringify(event.aggregate)}, so its results may be incomplete. Use at most ${MAX_AGGREGATES} aggregates in a cluster`;
        return this.#warn(new HearsayError("ERR_QUEUE_FULL", message));
      }
      default:
        this.#defined.deliver(event);
    }
  }

  close(error: Error): void {
    this.#node = undefined;
    this.#defined.close(error);
  }

  #checkLetter(): void {
    if (this.#node === undefined || this.#node.aggregates !== undefined) return;
    throw optionError("tenants", 'no protocol with the letter "c", to use aggregates', "one");
  }

  #warn(error: HearsayError): void {
    this.#troubles.reportThrottled(`aggregates ${error.code}`, () => error);
    this.#troubles.warnIfUnheard(() => error, error.code);
  }
}
