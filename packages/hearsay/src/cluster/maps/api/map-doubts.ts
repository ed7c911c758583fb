/**
 * Tells the program that a map is in doubt: it may lack the rows of an unreachable member.
 * @see gossip/anti-entropy/missing-replicas.ts
 * @module
 */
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
  /** The maps that were in doubt when they became ready. */
  readonly #doubts = new WeakMap<OpenMap, Doubt>();

  constructor(host: NodeMapHost, reports: MapReports) {
    this.#host = host;
    this.#reports = reports;
  }

  onReady(open: OpenMap): void {
    const { store, backend } = open;
    const missed = backend.table === undefined ? this.#host.missedReplicasOf(store) : [];
    if (missed.length === 0) return void this.#doubts.delete(open);
    this.#doubts.set(open, { missed });
    // A search that has ended with a gap has been reported.
    if (backend.store?.search.gap === undefined) this.#reports.inDoubt(store, missed);
  }

  /**
   * Returns `undefined` if a map was never in doubt, and otherwise resolves when it has caught up.
   * @throws HearsayError `ERR_SEPARATED` if the map is still in doubt
   */
  resolve(open: OpenMap): Promise<void> | undefined {
    const doubt = this.#doubts.get(open);
    if (doubt === undefined) return undefined;
    this.#check(open);
    doubt.caughtUp ??= new Promise((resolve) => {
      catchUpSpare(this.#host, open.store, resolve, doubt.missed);
    });
    return doubt.caughtUp.then(() => {
      doubt.caughtUp = undefined;
      this.#check(open);
      this.#doubts.delete(open);
    });
  }

  #check({ store }: OpenMap): void {
    const missed = this.#host.missedReplicasOf(store);
    if (missed.length > 0) throw doubtError(store, missed);
  }
}
