/**
 * The latest node of a machine. The cluster keeps it in memory only until it stops, so that a
 * simulation of many deployments does not grow.
 * @module
 */
import { noop } from "../../../hearsay/src/runtime/noop.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";

export class LatestNode {
  readonly #make: () => HearsayNode;
  #active: HearsayNode | undefined;
  #weak: WeakRef<HearsayNode>;

  /** @param make creates another node with the same options */
  constructor(node: HearsayNode, make: () => HearsayNode) {
    this.#active = node;
    this.#weak = new WeakRef(node);
    this.#make = make;
  }

  /** The node, unless it has stopped or was killed. */
  get active(): HearsayNode | undefined {
    return this.#active;
  }

  /** A stopped node that nothing refers to is replaced by another stopped node. */
  get node(): HearsayNode {
    const kept = this.#active ?? this.#weak.deref();
    if (kept !== undefined) return kept;
    const stopped = this.#make();
    stopped.stop().catch(noop);
    this.#weak = new WeakRef(stopped);
    return stopped;
  }

  release(): void {
    this.#active = undefined;
  }
}
