/**
 * The latest node of a machine. The cluster holds a strong reference to the node only until the
 * node stops, so that memory use does not grow in a simulation of many deployments.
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

  /**
   * The node, even if it has stopped. If a stopped node was garbage-collected, a new stopped node
   * takes its place.
   */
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
