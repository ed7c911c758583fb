/**
 * The replicated counter that `node.counter` returns. Each node keeps the sum of its own additions,
 * and the counter's value is the total of all sums.
 *
 *     node A  +3 ──┐
 *     node B  +5 ──┼──▶ 7 on every node
 *     node C  −1 ──┘
 *
 * Every addition counts exactly once, even if nodes add concurrently.
 * @module
 */
import { decodeUtf8 } from "../../../core/codec/index.ts";
import { checkInteger } from "../../../core/kernel/index.ts";
import type { MapRowChange } from "../protocol/index.ts";
import { WRITE_OPTIONS } from "./write-options.ts";
import type { WriteOptions, WriteResult } from "./write-options.ts";
import { SharedValue } from "./shared-value.ts";
import type { SharedPorts } from "./shared-value.ts";

/** A change of a replicated counter. */
export interface CounterChange {
  readonly type: "count";
  readonly counter: string;
  /** The new value. */
  readonly value: number;
  /** Whether this node made the change. */
  readonly isLocal: boolean;
}

/** A replicated counter, returned by `node.counter`. Every addition counts exactly once. */
export class ReplicatedCounter extends SharedValue<CounterChange> {
  constructor(name: string, ports: SharedPorts) {
    super(name, ports, ["count"]);
  }

  /**
   * The total of all nodes' additions that this node has received. It is 0 before the node starts.
   */
  get value(): number {
    return numberOf(this.store?.values("") ?? []);
  }

  /**
   * With `copies: "all"`, the result says how many replicas have confirmed the write, and names the
   * others.
   */
  add(amount: number, options: WriteOptions & { readonly copies: "all" }): Promise<WriteResult>;
  /**
   * Adds an integer, which may be negative.
   * @throws HearsayError `ERR_OPTION` if `amount` is not an integer; `ERR_TIMEOUT` if too few
   *   replicas confirm the write in time; `ERR_STATE` if the node is not running, or if this node's
   *   own sum would overflow
   */
  add(amount?: number, options?: WriteOptions): Promise<void>;
  add(amount = 1, options?: WriteOptions): Promise<WriteResult | void> {
    return this.ports.calls.run(() => {
      checkInteger("amount", amount, -Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
      return this.write({ type: "add", amount }, WRITE_OPTIONS.resolve(options));
    }, options);
  }

  protected tell(row: MapRowChange, isLocal: boolean): void {
    this.emit({ type: "count", counter: this.name, value: numberOf(row.values), isLocal }, row);
  }
}

function numberOf([total]: readonly Uint8Array[]): number {
  return total === undefined ? 0 : Number(decodeUtf8(total));
}
