/**
 * An arbiter in virtual time, with faults, for programs that use the policy `{ arbiter }`.
 *
 *     const store = new VirtualArbiter(cluster);
 *     await cluster.form(["a", "b"], {}, (node, platform) => {
 *       node.single("report", report, { policy: { arbiter: store.client(node, platform) } });
 *     });
 *     store.isDown = true;
 *
 * @see docs/testing.md
 * @module
 */
import type { Arbiter, ArbiterRecord } from "../../../hearsay/src/core/kernel/index.ts";
import { FaultyMachines, reportSettings } from "../timeline/fault-settings.ts";
import type { VirtualCluster } from "./virtual-cluster.ts";
import type { VirtualPlatform } from "./virtual-platform.ts";

/** A simulated arbiter with fault injection, for the policy `{ arbiter }`. */
export class VirtualArbiter {
  /** Whether calls fail without an effect. */
  isDown = false;
  /** Whether swaps fail without an effect, while reads work. */
  isReadOnly = false;
  /** Whether swaps take effect but are reported to the caller as failed. */
  losesAnswers = false;
  /**
   * The one-way delay of a call and of its reply, in milliseconds. A call still arrives if its node
   * has stopped waiting for it.
   */
  delayMs = 1;
  /** The names of the nodes whose calls never arrive. */
  readonly cutOff: Set<string>;
  /** The number of calls that have arrived. */
  calls = 0;
  readonly #cluster: VirtualCluster;
  readonly #records = new Map<string, ArbiterRecord>();
  #versions = 0;

  constructor(cluster: VirtualCluster) {
    const onFault = (words: string): void => cluster.log.fault("arbiter", `arbiter ${words}`);
    reportSettings<VirtualArbiter>(
      this,
      ["isDown", "isReadOnly", "losesAnswers", "delayMs"],
      onFault,
    );
    this.cutOff = new FaultyMachines("cutOff", onFault);
    this.#cluster = cluster;
  }

  /**
   * Returns the arbiter for one process. A paused process receives its replies late, and a killed
   * process receives none.
   */
  client(node: { readonly name: string }, platform: VirtualPlatform): Arbiter {
    const call = <T>(act: () => T, isSwap: boolean): Promise<T> => {
      return new Promise((resolve, reject) => {
        if (this.cutOff.has(node.name)) return;
        this.#cluster.setTimeout(() => {
          this.calls++;
          const isRefused = this.isDown || (isSwap && this.isReadOnly);
          const result = isRefused ? undefined : { value: act() };
          const isLost = result === undefined || (isSwap && this.losesAnswers);
          const fail = (): void => reject(new Error("ECONNRESET: the virtual arbiter has failed"));
          platform.setTimeout(isLost ? fail : () => resolve(result.value), this.delayMs);
        }, this.delayMs);
      });
    };
    return {
      read: (name) => call(() => this.record(name), false),
      swap: (name, version, value) => call(() => this.#swap(name, version, value), true),
    };
  }

  /** Returns the current record with this name. */
  record(name: string): ArbiterRecord | undefined {
    return this.#records.get(name);
  }

  /** Removes a record, as an operator or a cleanup job could. */
  delete(name: string): void {
    this.#records.delete(name);
  }

  /** Clears all faults. */
  mend(): void {
    this.isDown = false;
    this.isReadOnly = false;
    this.losesAnswers = false;
    this.delayMs = 1;
    this.cutOff.clear();
  }

  #swap(name: string, expected: string | undefined, value: string): string | undefined {
    if (this.#records.get(name)?.version !== expected) return undefined;
    const version = String(++this.#versions);
    this.#records.set(name, { version, value });
    return version;
  }
}
