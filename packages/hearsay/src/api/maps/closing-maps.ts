/**
 * Closes maps without a loss.
 *
 *     close ──▶ hand on the latest keys, ─┬─ a replica that stays has all ──▶ delete the snapshot ─┬─▶ close the store
 *               find a successor          └─ none has ──────────────────────▶ write the snapshot ──┘
 *
 * A program that opens the map again meanwhile gets the same store.
 * @module
 */
import { OUTAGE_MS, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { HearsayError } from "../../core/kernel/index.ts";
import type { HostedMaps, NodeMapHost } from "../../protocols/maps/replication/index.ts";
import type { LastWrites } from "./last-writes.ts";
import { noSuccessorError, shownName, unconfirmedError } from "./map-reports.ts";
import type { MapWrites } from "./map-writes.ts";
import type { CloseOptions } from "./write-options.ts";

export interface ClosingPorts {
  readonly host: NodeMapHost;
  readonly trouble: (error: HearsayError) => void;
}

/** How long `close` waits for a copy of the latest keys, ms. As long as `leave` waits. */
const CLOSE_TIMEOUT_MS = RESPONSE_MS;
/**
 * How long it waits for a holder that is copying the map, ms. About as long as `ready` waits for a
 * silent one.
 */
const COPY_TIMEOUT_MS = OUTAGE_MS;

export class ClosingMaps {
  readonly #ports: ClosingPorts;
  readonly #hosted: HostedMaps;
  readonly #writes: MapWrites;
  readonly #lastWrites: LastWrites;
  /** The stores that are being handed on, each with the error for its writes that still wait. */
  readonly #handing = new Map<string, Error>();
  readonly #underWay = new Set<Promise<void>>();

  constructor(ports: ClosingPorts, hosted: HostedMaps, writes: MapWrites, lastWrites: LastWrites) {
    this.#ports = ports;
    this.#hosted = hosted;
    this.#writes = writes;
    this.#lastWrites = lastWrites;
  }

  /**
   * The node ends: hands on these open stores, and those that are being closed. Resolves with the names of the open ones that are not
   * confirmed. A map that is being closed reports for itself.
   */
  async all(
    open: ReadonlyMap<string, unknown>,
    handOn: (store: string) => Promise<boolean>,
  ): Promise<string[]> {
    const one = async (store: string): Promise<string[]> =>
      (await handOn(store)) || !open.has(store) ? [] : [shownName(store)];
    return (await Promise.all([...open.keys(), ...this.#handing.keys()].map(one))).flat();
  }

  /** Writes that still wait for copies at the end reject with `closed`. */
  close(store: string, closed: Error, { keepSnapshot }: CloseOptions): Promise<void> {
    const done = this.#close(store, closed, keepSnapshot).finally(() =>
      this.#underWay.delete(done),
    );
    this.#underWay.add(done);
    return done;
  }

  /** Closes a store at once. */
  drop(store: string, closed: Error, isKept: boolean): Promise<void> {
    this.#writes.spread();
    this.#writes.abandon(store, closed);
    return new Promise((resolve) => this.#hosted.close(store, isKept, resolve));
  }

  /** A map is opened again. Returns whether its store is still there. */
  cancel(store: string): boolean {
    return this.#handing.delete(store);
  }

  /** The node stops, and its time to hand on is over. Resolves when all these maps are closed. */
  async finish(): Promise<void> {
    for (const store of this.#handing.keys()) this.#lastWrites.giveUp(store);
    await Promise.all(this.#underWay);
  }

  async #close(store: string, closed: Error, keepSnapshot: boolean | undefined): Promise<void> {
    const { host, trouble } = this.#ports;
    const isShared = this.#lastWrites.isShared(store);
    const needsHolder = keepSnapshot === undefined && host.snapshots !== undefined && isShared;
    // A member that has just joined may hold the map without being listed.
    if (!isShared && !host.others && !this.#lastWrites.hasAny(store)) {
      return this.drop(store, closed, keepSnapshot ?? true);
    }
    this.#handing.set(store, closed);
    const [{ isComplete, unconfirmed }, isTaken] = await Promise.all([
      this.#lastWrites.handOn(store, CLOSE_TIMEOUT_MS, needsHolder),
      this.#lastWrites.handOver(store, CLOSE_TIMEOUT_MS, COPY_TIMEOUT_MS),
    ]);
    if (unconfirmed > 0) trouble(unconfirmedError(store, unconfirmed));
    else if (!isTaken) trouble(noSuccessorError(store));
    if (this.#handing.get(store) !== closed) return;
    this.#handing.delete(store);
    await this.drop(store, closed, keepSnapshot ?? !(needsHolder && isComplete && isTaken));
  }
}
