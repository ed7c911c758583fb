/**
 * Makes a node with `holdAll` open the maps that its cluster already has, and tells when it has
 * done so. A node that has just joined has no map open, which does not mean that it lacks nothing.
 * @see docs/protocols/replica-lifecycle.md
 * @module
 */
import { OUTAGE_MS, ROUND_TRIP_MS, within } from "../../../core/kernel/index.ts";
import type { HostedMaps, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { deadlineAfter } from "./closing-maps.ts";

export interface ClusterListingDependencies {
  readonly host: NodeMapHost;
  readonly hosted: Pick<HostedMaps, "get">;
  /** Resolves when the directory has asked all members for their stores. */
  list(): Promise<void>;
  /** Rejects if the node stops in the meantime. */
  sleep(ms: number): Promise<void>;
  /** Opens a store, if the node should replicate it. */
  discovered(store: string): void;
}

/**
 * How long a member that has missed the directory's survey is awaited. The wait needs a limit,
 * because a member that has nothing open sends nothing afterwards.
 */
const UNHEARD_MS = OUTAGE_MS / 2;

export class ClusterListing {
  readonly #dependencies: ClusterListingDependencies;
  #opening: Promise<true> | undefined;

  constructor(dependencies: ClusterListingDependencies) {
    this.#dependencies = dependencies;
  }

  /**
   * Resolves, at the latest after `limitMs`, with whether the maps are open. The first call starts
   * the survey, so that a cluster without maps needs no directory until then.
   */
  isDone(limitMs: number): Promise<boolean> {
    const deadline = deadlineAfter(this.#dependencies.host, limitMs, () => false);
    return within<boolean>((this.#opening ??= this.#openAll()), { deadline });
  }

  async #openAll(): Promise<true> {
    const { host, hosted, list, sleep, discovered } = this.#dependencies;
    await list();
    const endsAt = host.now() + UNHEARD_MS;
    while (!host.knowsAllStores && host.now() < endsAt) await sleep(ROUND_TRIP_MS);
    // The directory has reported these stores too, but the driver may still be delaying the events.
    for (const store of Array.from(host.listedStores)) {
      if (hosted.get(store) !== undefined) continue;
      discovered(store);
      await new Promise<void>((resolve) => host.nextTurn(resolve));
    }
    return true;
  }
}
