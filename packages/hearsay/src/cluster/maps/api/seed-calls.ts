/**
 * Applies the calls and the wait of seeds to maps. A seed cannot tell its restart from the start of
 * a new cluster, so a few nodes with maps call it, and its maps wait for such a call.
 * @see docs/protocols/recovery.md#maps-on-a-restarted-seed
 * @module
 */
import { CONVERGENCE_MS, MAP_CALL_MS } from "../../../core/kernel/index.ts";
import type { HostedMaps } from "../../../gossip/maps/protocol/index.ts";
import type { ClosingDependencies } from "./closing-maps.ts";

/** The node's knowledge of its seeds, which rings use too. */
export interface MapSeeds {
  /** Whether this node is a seed that running members may not have found yet. */
  awaitsCall(): boolean;
  /** This node's name if it has seeds and is not one of them. */
  callerName(): string | undefined;
  isSeed(member: string): boolean;
  setCalling(isCalling: boolean): void;
}

type Host = Pick<ClosingDependencies["host"], "after" | "replicasOf">;

/** The number of replicas of a map that call the seeds. */
const CALLERS = 2;

export class SeedCalls {
  readonly #host: Host;
  readonly #hosted: Pick<HostedMaps, "oldestStore">;
  readonly #seeds: MapSeeds;
  #hasWaited = false;
  #isCalling = false;
  #isStopped = false;
  #cancel: (() => void) | undefined;

  constructor(host: Host, hosted: Pick<HostedMaps, "oldestStore">, seeds: MapSeeds) {
    this.#host = host;
    this.#hosted = hosted;
    this.#seeds = seeds;
  }

  /** Whether the maps of a ready node must wait for a call. The wait never resumes. */
  get isAwaited(): boolean {
    this.#hasWaited ||= !this.#seeds.awaitsCall();
    return !this.#hasWaited;
  }

  /** Checks periodically whether this node is a caller, for as long as it has a replica. */
  reviewLater(ms: number = MAP_CALL_MS): void {
    if (this.#isStopped) return;
    this.#cancel ??= this.#host.after(ms, () => {
      this.#cancel = undefined;
      const store = this.#hosted.oldestStore;
      const self = this.#seeds.callerName();
      const isCalling = store !== undefined && self !== undefined && this.#isCaller(self, store);
      if (isCalling !== this.#isCalling) this.#seeds.setCalling(isCalling);
      this.#isCalling = isCalling;
      // A node rarely gains seeds or stops being a seed, and an idle node should rarely wake.
      if (store !== undefined) this.reviewLater(self === undefined ? CONVERGENCE_MS : MAP_CALL_MS);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  /**
   * One call reveals the whole cluster, so one map is enough to choose the callers: of all nodes
   * with maps, the first two by name are callers, whichever map they check.
   */
  #isCaller(self: string, store: string): boolean {
    const goesFirst = (name: string): boolean => name < self && !this.#seeds.isSeed(name);
    return this.#host.replicasOf(store).filter(goesFirst).length < CALLERS;
  }
}
