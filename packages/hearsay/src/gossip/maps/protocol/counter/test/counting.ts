/**
 * Replicas of a counter that keeps only 16 sums, and processes that count once and are killed.
 * @module
 */
import type { MapKind } from "../../kinds/map-kind.ts";
import { SHARED_COUNTER } from "../../kinds/shared-counter.ts";
import { Scene } from "../../test/scene.ts";
import type { Node } from "../../test/scene.ts";
import { CompactingCounter } from "../compacting-counter.ts";

export const KEPT = 16;

const SMALL_COUNTER: typeof SHARED_COUNTER = {
  ...SHARED_COUNTER,
  make: (options) => new CompactingCounter(options, KEPT),
};

export class Counting extends Scene {
  /** Everything that was added. */
  total = 0;
  #runs = 0;

  constructor() {
    super(SMALL_COUNTER as MapKind);
  }

  /** Starts a process with a copy of another process's state. */
  start(from?: Node): Node {
    const node = this.node(`run ${this.#runs++}`);
    if (from !== undefined) this.meet(node, from);
    return node;
  }

  add(node: Node, amount: number): void {
    this.now += 1000;
    this.total += amount;
    this.write(node, "", amount);
  }

  /** Synchronizes every pair of nodes. */
  meet(...nodes: readonly Node[]): void {
    for (const a of nodes) for (const b of nodes) if (a !== b) this.compare(a, b);
  }

  /** Four processes a day join these nodes, count once and are killed. */
  churn(processes: number, ...side: readonly [Node, ...Node[]]): void {
    for (let i = 0; i < processes; i++) {
      const run = this.start(side[0]);
      this.add(run, 1);
      this.meet(run, ...side);
      this.pass(0.25, ...side);
    }
  }

  /** The amounts of the events `mapSeparated`. */
  get separations(): number[] {
    const events = this.events as { type: string; addedAgain?: number }[];
    return events.filter(({ type }) => type === "mapSeparated").map((one) => one.addedAgain ?? 0);
  }
}

export function counterOf({ store }: Node): CompactingCounter {
  return store.map as unknown as CompactingCounter;
}

export function valueOf(node: Node): number {
  return counterOf(node).value();
}
