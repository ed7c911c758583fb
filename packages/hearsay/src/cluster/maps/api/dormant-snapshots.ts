/**
 * After a full restart, a map that no program opens exists only in snapshots, and a search finds
 * only the snapshots of live members.
 *
 * Invariant: a node that has other members turns each such snapshot into a spare, so that the map
 * outlives this node's disk. It does so gradually while it runs, and at once when it shuts down.
 * @see docs/protocols/replica-lifecycle.md#spare-replicas
 * @module
 */
import { SECOND_MS } from "../../../core/kernel/index.ts";
import type { HostedMaps, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";

/** The time that programs get to open their maps, and the interval at which a lone node checks. */
const WAIT_MS = 10 * SECOND_MS;
const LOADS_PER_SECOND = 64;

export class DormantSnapshots {
  readonly #host: NodeMapHost;
  readonly #hosted: HostedMaps;
  readonly #load: (store: string) => void;
  /** The snapshots of earlier processes, until their maps have a replica. */
  #stores: string[] = [];
  #cancelTimer: (() => void) | undefined;
  #isStopped = false;

  /** @param load opens a store as a spare, if there is room */
  constructor(host: NodeMapHost, hosted: HostedMaps, load: (store: string) => void) {
    this.#host = host;
    this.#hosted = hosted;
    this.#load = load;
  }

  get isEmpty(): boolean {
    return !this.#stores.some((store) => this.#isDormant(store));
  }

  start(stores: readonly string[]): void {
    if (this.#isStopped) return;
    this.#stores = [...stores];
    this.#loadAfter(WAIT_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#stores = [];
    this.#cancelTimer?.();
  }

  /** A lone node loads nothing, because no member could take a copy. */
  load(limit: number = Infinity): void {
    this.#stores = this.#stores.filter((store) => this.#isDormant(store));
    if (this.#stores.length === 0 || !this.#host.others) return;
    for (const store of this.#stores.splice(0, limit)) this.#load(store);
  }

  #isDormant(store: string): boolean {
    return this.#hosted.get(store) === undefined && this.#host.otherReplicas(store) === "none";
  }

  #loadAfter(ms: number): void {
    if (this.#stores.length === 0) return;
    this.#cancelTimer = this.#host.after(ms, () => {
      this.load(LOADS_PER_SECOND);
      this.#loadAfter(this.#host.others ? SECOND_MS : WAIT_MS);
    });
  }
}
