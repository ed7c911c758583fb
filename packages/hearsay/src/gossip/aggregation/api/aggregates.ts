/**
 * Manages the aggregates that a node's application has defined, and the functions that supply their
 * values.
 * @module
 */
import { isValue, MAX_AGGREGATE_NAME, MAX_AGGREGATES } from "../protocol/index.ts";
import type {
  Aggregated,
  AggregateResult,
  AveragingCommand,
  ValueWanted,
} from "../protocol/index.ts";
import { utf8Size } from "../../../core/codec/index.ts";
import {
  HearsayError,
  LazyMap,
  option,
  optionError,
  callOptionTable,
} from "../../../core/kernel/index.ts";
import type { NodeEvent, OptionTable } from "../../../core/kernel/index.ts";
import { Aggregate } from "./aggregate.ts";
import type { EventBuffer } from "../../../runtime/events/emitter.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { Calls } from "../../../runtime/calls/calls.ts";
import { asPromise } from "../../../runtime/calls/listener.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";

/** Options of `node.aggregate`. */
export interface AggregateOptions {
  /**
   * The minimum and maximum valid value. Values from other nodes outside this range are rejected,
   * so that one faulty node cannot distort the result.
   * @default any number up to 10^100
   */
  readonly bounds?: readonly [least: number, most: number];
  /**
   * Makes the aggregate idle until it is needed. The node then takes part only while some node
   * reads the result with `next`, `subscribe` or `for await`, or has defined the aggregate without
   * this option. The first result takes two epochs.
   * @default false
   */
  readonly onDemand?: boolean;
}

export const AGGREGATE_OPTIONS: OptionTable<AggregateOptions> = callOptionTable<AggregateOptions>({
  bounds: option.rule("two numbers, the smaller first", isRange, undefined),
  onDemand: option.unchecked("true or false", false),
});

/** Returns this node's value, or `undefined` if the node only reads the results. */
export type AggregateValue = () => number | undefined;

export interface AggregatesDependencies {
  /** @internal */
  readonly calls: Calls;
  /** Sends a command to the protocol. The command is ignored while the node is not running. */
  command(command: AveragingCommand): void;
  result(aggregate: string, inProgress: boolean): AggregateResult | undefined;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

interface Defined {
  readonly aggregate: Aggregate;
  readonly value: AggregateValue;
  readonly options: AggregateOptions;
}

export class Aggregates implements Subsystem {
  readonly #dependencies: AggregatesDependencies;
  readonly #defined = new LazyMap<string, Defined>();
  /**
   * The error that explains why there will be no further results. It is set when the node stops.
   */
  #ended: Error | undefined;

  constructor(dependencies: AggregatesDependencies) {
    this.#dependencies = dependencies;
  }

  /** @internal */
  capacities(): Capacity[] {
    return [{ kind: "aggregates", used: this.#defined.size, limit: MAX_AGGREGATES }];
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  define(name: string, value: AggregateValue, given: AggregateOptions): Aggregate {
    checkName(name);
    if (typeof value !== "function") throw optionError("value", "a function", value);
    const options = AGGREGATE_OPTIONS.resolve(given);
    if (this.#defined.has(name)) {
      throw optionError("aggregate", "a name that this node has not defined yet", name);
    }
    if (this.#defined.size >= MAX_AGGREGATES) {
      throw this.#dependencies.calls.refused(
        new HearsayError(
          "ERR_QUEUE_FULL",
          `${MAX_AGGREGATES} aggregates are already defined: close those that you no longer need`,
        ),
      );
    }
    const aggregate = new Aggregate(name, {
      calls: this.#dependencies.calls,
      result: (inProgress) => this.#dependencies.result(name, inProgress),
      withdraw: () => this.#withdraw(name),
      want: () => this.#dependencies.command({ type: "want", aggregate: name }),
      onError: (error) => this.#dependencies.onError(error),
      buffer: this.#dependencies.buffer,
    });
    this.#defined.set(name, { aggregate, value, options });
    if (this.#ended === undefined) this.#contribute(name);
    else aggregate.end(this.#ended);
    return aggregate;
  }

  all(): Aggregate[] {
    return [...this.#defined.values()].map(({ aggregate }) => aggregate);
  }

  start(): void {
    for (const [name, { aggregate }] of this.#defined) {
      this.#contribute(name);
      aggregate.renew();
    }
  }

  deliver(event: NodeEvent): boolean {
    switch (event.type) {
      case "valueWanted":
        this.#contribute((event as ValueWanted).aggregate);
        return true;
      case "aggregated":
        return this.#onAggregated(event as Aggregated);
      default:
        return false;
    }
  }

  /** Called when the node leaves. Its value no longer counts, and it gets no further results. */
  leave(): void {
    for (const name of this.#defined.keys()) {
      this.#dependencies.command({ type: "withdraw", aggregate: name });
    }
  }

  close(error: Error): void {
    this.#ended = error;
    for (const aggregate of this.all()) aggregate.end(error);
  }

  /** Gets the application's value, and passes it to the protocol for the next epoch. */
  #contribute(name: string): void {
    const defined = this.#defined.get(name);
    if (defined === undefined) return;
    const value = this.#valueOf(name, defined.value);
    const { bounds, onDemand = false } = defined.options;
    const command = { type: "contribute", aggregate: name, value, onDemand } as const;
    this.#dependencies.command(bounds === undefined ? command : { ...command, bounds });
  }

  /**
   * If the application's function fails, the node contributes no value, which is better than
   * contributing a stale value.
   */
  #valueOf(name: string, valueOf: AggregateValue): number | undefined {
    try {
      const value = this.#dependencies.calls.detached(valueOf);
      asPromise(value)?.catch(this.#dependencies.onError);
      if (value === undefined || isValue(value)) return value;
      const expected = "a number from -10^100 to 10^100, or undefined";
      throw optionError(`value of aggregate ${name}`, expected, value);
    } catch (error) {
      this.#dependencies.onError(error);
      return undefined;
    }
  }

  /** Returns whether the event belongs to an aggregate that is defined here. */
  #onAggregated(event: Aggregated): boolean {
    const defined = this.#defined.get(event.result.aggregate);
    defined?.aggregate.deliver(event);
    return defined !== undefined;
  }

  #withdraw(name: string): void {
    const defined = this.#defined.get(name);
    if (defined === undefined) return;
    this.#defined.delete(name);
    this.#dependencies.command({ type: "withdraw", aggregate: name });
    defined.aggregate.end(new HearsayError("ERR_STATE", `the aggregate ${name} was closed`));
  }
}

/** @throws HearsayError `ERR_OPTION` */
function checkName(name: unknown): void {
  const expected = `a string of 1 to ${MAX_AGGREGATE_NAME} bytes`;
  if (typeof name !== "string" || name === "") throw optionError("aggregate", expected, name);
  if (utf8Size(name) > MAX_AGGREGATE_NAME) throw optionError("aggregate", expected, name);
}

function isRange(bounds: unknown): boolean {
  const [min, max] = Array.isArray(bounds) ? bounds : [];
  return isValue(min) && isValue(max) && min <= max;
}
