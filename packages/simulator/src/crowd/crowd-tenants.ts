/**
 * The tenants of a crowd, their deadlines, and the timer of each node.
 *
 *     tenants   … | 7: HyParView | 7: Plumtree | 8: HyParView | …
 *     times     … | 7: timer | HyParView's deadline | Plumtree's | 8: timer | …
 *
 * Each row is a single array for all nodes. A million nodes do not fit into a CPU cache, so the
 * cost of an input depends on how much memory it touches. After an input, only the deadline of the
 * tenant that handled the input is read.
 * @module
 */
import { invariant, NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant, PeerId, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import type { CrowdMachine } from "./crowd-machine.ts";
import type { CrowdOracle } from "./crowd-oracle.ts";

/** The initial capacity in nodes. The arrays double when they are full. */
const FIRST_NODES = 16;

export class CrowdTenants {
  /** The number of tenants per node, or -1 until the first node has been added. */
  #width = -1;
  readonly #tenants: Tenant[] = [];
  /** Machines that act for every node, in place of tenants. */
  readonly #machines: readonly CrowdMachine[] | undefined;
  /** The sampler that the machines use. */
  readonly #oracle: CrowdOracle;
  #times = new Float64Array(0);
  /**
   * The result of the prefetch reads. Nothing uses it, but without it JavaScript engines would
   * optimize the reads away.
   */
  fetched = false;

  constructor(machines: readonly CrowdMachine[] | undefined, oracle: CrowdOracle) {
    this.#machines = machines;
    this.#oracle = oracle;
    if (machines !== undefined) this.#width = machines.length;
  }

  get width(): number {
    return this.#width;
  }

  /** Adds a node. All its deadlines are `NEVER`. */
  put(node: PeerId, tenants: readonly Tenant[]): void {
    if (this.#width < 0) this.#width = tenants.length;
    const width = this.#width;
    if (this.#machines === undefined) {
      const { length } = tenants;
      invariant(length === width, `node ${node} has ${length} tenants, not ${width}`);
      for (let i = 0; i < width; i++) this.#tenants[node * width + i] = tenants[i] as Tenant;
    }
    if ((node + 1) * (width + 1) > this.#times.length) this.#grow(2 * (node + FIRST_NODES));
    this.clearDeadlines(node);
  }

  /**
   * Returns the tenant at an index of a node's list, or `undefined`. If the tenant is a machine, it
   * acts for that node until the next call.
   */
  at(node: number, index: number): Tenant | undefined {
    const machine = this.#machines?.[index];
    if (machine !== undefined) {
      machine.at(node as PeerId);
      this.#oracle.at(node as PeerId);
      return machine;
    }
    return index < this.#width ? this.#tenants[node * this.#width + index] : undefined;
  }

  /** Returns the index of the node's tenant with this name, or -1. */
  find(node: number, name: string): number {
    for (let i = 0; i < this.#width; i++) if (this.at(node, i)?.name === name) return i;
    return -1;
  }

  /** Removes all deadlines of a node. */
  clearDeadlines(node: number): void {
    const first = node * (this.#width + 1);
    this.#times.fill(NEVER, first, first + this.#width + 1);
  }

  /** Allows the machines to apply exchanges directly, without messages; see `CrowdMachine`. */
  exchangeDirectly(reaches: (peer: PeerId) => boolean): void {
    for (const machine of this.#machines ?? []) machine.exchangeDirectly?.(reaches);
  }

  /** Announces the nodes that run next, so that the machines can prefetch their data. */
  fetch(nodes: Uint32Array, from: number, to: number): void {
    if (this.#machines === undefined) return;
    for (const machine of this.#machines) machine.fetch?.(nodes, from, to);
    const times = this.#times;
    const columns = this.#width + 1;
    let read = 0;
    for (let i = from; i < to; i++) read += times[(nodes[i] as number) * columns] as number;
    this.fetched = read > 0;
  }

  /**
   * Returns the time at which the node's timer is due. A timer event at any other time is stale and
   * is ignored.
   */
  timerAt(node: number): number {
    return this.#times[node * (this.#width + 1)] as number;
  }

  setTimer(node: number, at: number): void {
    this.#times[node * (this.#width + 1)] = at;
  }

  deadline(node: number, index: number): number {
    return this.#times[node * (this.#width + 1) + index + 1] as number;
  }

  /** Stores the deadline of a tenant after an input. */
  due(node: number, index: number, at: Instant): void {
    this.#times[node * (this.#width + 1) + index + 1] = at;
  }

  /** The earliest deadline of the node's tenants. */
  earliest(node: number): Instant {
    const times = this.#times;
    const end = (node + 1) * (this.#width + 1);
    let min: number = NEVER;
    for (let i = end - this.#width; i < end; i++) {
      const at = times[i] as number;
      if (at < min) min = at;
    }
    return min as Instant;
  }

  #grow(nodes: number): void {
    const times = new Float64Array(nodes * (this.#width + 1)).fill(NEVER);
    times.set(this.#times);
    this.#times = times;
  }
}
