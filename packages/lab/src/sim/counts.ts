/**
 * Checks the value of a shared counter. The value must include every increment of the processes
 * that are still running, and must not exceed the number of increments that were ever requested.
 * @module
 */
import type { HearsayNode } from "hearsay";

/** The error codes with which a node refuses an increment that it cannot accept at the moment. */
const REFUSALS: ReadonlySet<unknown> = new Set(["ERR_STATE", "ERR_QUEUE_FULL"]);

export class Counts {
  readonly #added = new Map<HearsayNode, number>();
  #asked = 0;

  async add(node: HearsayNode): Promise<void> {
    this.#asked++;
    try {
      await node.counter("writes").add(1);
      this.#added.set(node, (this.#added.get(node) ?? 0) + 1);
    } catch (error) {
      if (!REFUSALS.has((error as { code?: unknown }).code)) throw error;
    }
  }

  areEqual(nodes: readonly HearsayNode[]): boolean {
    return new Set(nodes.map((node) => node.counter("writes").value)).size === 1;
  }

  /** @throws Error */
  check(running: readonly HearsayNode[]): void {
    const min = running.reduce((sum, node) => sum + (this.#added.get(node) ?? 0), 0);
    for (const node of running) {
      const { value } = node.counter("writes");
      if (value >= min && value <= this.#asked) continue;
      throw new Error(`${node.name} counts ${value}, expected ${min} to ${this.#asked}`);
    }
  }
}
