/**
 * Tells the program that a map is in doubt, because it may lack the rows of an unreachable member or
 * of an instance that the node has not reached. The doubt ends when no such instance can be running,
 * and the map has the rows of those that have returned.
 * @see gossip/anti-entropy/missing-replicas.ts
 * @module
 */
import { mutationOf } from "../../../gossip/maps/protocol/index.ts";
import type { NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import { doubtError } from "../../../gossip/maps/api/map-reports.ts";
import type { MapReports } from "../../../gossip/maps/api/map-reports.ts";
import type { OpenMap } from "../../../gossip/maps/api/open-maps.ts";
import { catchUpSpare } from "./spare-catch-up.ts";

interface Doubt {
  readonly missed: readonly string[];
  /** Resolves when the copy has the rows of the members that have returned. */
  caughtUp?: Promise<void> | undefined;
}

export class MapDoubts {
  readonly #host: NodeMapHost;
  readonly #reports: MapReports;
  readonly #hasReachedAll: () => boolean;
  /** The maps that were in doubt when they became ready. */
  readonly #doubts = new WeakMap<OpenMap, Doubt>();

  constructor(host: NodeMapHost, reports: MapReports, hasReachedAll: () => boolean) {
    this.#host = host;
    this.#reports = reports;
    this.#hasReachedAll = hasReachedAll;
  }

  onReady(open: OpenMap): void {
    const { store, backend } = open;
    const missed = backend.table === undefined ? this.#host.missedReplicasOf(store) : [];
    const gap = backend.store?.search.gap;
    if (missed.length === 0 && gap !== "unreached") return void this.#doubts.delete(open);
    this.#doubts.set(open, { missed });
    // A search that has ended with a gap has been reported.
    if (gap === undefined) this.#reports.inDoubt(store, missed);
  }

  /**
   * Returns `undefined` if there is nothing to wait for, and otherwise resolves when the map has
   * caught up.
   * @throws HearsayError `ERR_SEPARATED` while a member is missing
   */
  resolve(open: OpenMap): Promise<void> | undefined {
    const host = this.#host;
    const doubt = this.#doubts.get(open);
    if (doubt === undefined) return undefined;
    this.#check(open);
    const isUnreached = open.backend.store?.search.gap === "unreached";
    if (isUnreached && !this.#hasReachedAll()) return undefined;
    doubt.caughtUp ??= new Promise((resolve) => {
      catchUpSpare(host, open.store, resolve, doubt.missed);
    });
    return doubt.caughtUp.then(() => {
      doubt.caughtUp = undefined;
      this.#check(open);
      if (isUnreached && !this.#hasReachedAll()) return undefined;
      this.#doubts.delete(open);
      const reached = mutationOf(host, open.store, { type: "reached" });
      return new Promise((resolve) => host.command(reached, () => resolve()));
    });
  }

  #check({ store }: OpenMap): void {
    const missed = this.#host.missedReplicasOf(store);
    if (missed.length > 0) throw doubtError(store, missed);
  }
}
