/**
 * Hands maps over to another replica: when the program closes a map, the node shuts down, or another node needs this node's snapshot.
 *
 *     close ──▶ hand-over ─┬─ a replica that stays has everything ──▶ delete the snapshot ─┬─▶ close the store
 *                          └─ no replica has confirmed ─────────────▶ write the snapshot ──┘
 *
 * A snapshot that belongs to a ledger is always written. A program that opens the map again meanwhile gets the same store.
 * @see protocols/maps/anti-entropy/hand-overs.ts
 * @module
 */
import {
  DAY_MS,
  HearsayError,
  later,
  LazyMap,
  LazySet,
  OUTAGE_MS,
  RESPONSE_MS,
} from "../../core/kernel/index.ts";
import type { WaitDeadline } from "../../core/kernel/index.ts";
import { mutationOf, readStoreName } from "../../protocols/maps/replication/index.ts";
import type { HostedMaps, NodeMapHost } from "../../protocols/maps/replication/index.ts";
import { FIRST_JOIN_MS } from "../runtime/readiness.ts";
import type { Readiness } from "../runtime/readiness.ts";
import { noSuccessorError, unclaimedVotesError, untransferredPart } from "./map-reports.ts";
import type { MapWrites } from "./map-writes.ts";
import type { Snapshots } from "./snapshots.ts";
import { WorkSlices } from "./work-slices.ts";
import type { CloseOptions } from "./write-options.ts";

export interface ClosingPorts {
  readonly host: NodeMapHost<Snapshots>;
  readonly readiness: Pick<Readiness, "successorSearch">;
  readonly trouble: (error: HearsayError) => void;
}

interface Loan {
  readonly onLoaded: () => void;
  /** Whether the store must remain open for now. */
  readonly mustStay: () => boolean;
  /** Gets the outcome of the opening if the program opens the map meanwhile. */
  readonly settle: (error?: Error) => void;
}

/** How long `map.close` waits for silent replicas, in ms. As long as `leave` waits. */
const CLOSE_TIMEOUT_MS = RESPONSE_MS;
/** How long `map.close` waits for a replica that is copying the map, in ms. */
const COPY_TIMEOUT_MS = OUTAGE_MS;
/**
 * How long a lent store stays open when it is ready, in ms. Searching nodes ask at least twice in
 * this time, so they find a complete replica and do not ask for the snapshot again.
 */
const LEND_MS = 2 * RESPONSE_MS;
/** Soon, because other nodes start maps without this node's snapshots meanwhile. */
const LIST_RETRY_MS = 1000;
/** The share of an event-loop iteration that starting one hand-over takes. */
const START_SHARE = 1 / 64;

export class ClosingMaps {
  readonly #ports: ClosingPorts;
  readonly #hosted: HostedMaps;
  readonly #writes: MapWrites;
  readonly #slices: WorkSlices;
  /** The stores that the program has closed and that are being handed over, each with the error for its pending writes. */
  readonly #handing = new LazyMap<string, Error>();
  readonly #loans = new LazyMap<string, Loan>();
  readonly #inFlight = new LazySet<Promise<void>>();
  readonly #timers = new LazySet<() => void>();
  /** The outcome of `beginAll`, until `all` has reported it. */
  #begun: Promise<string[]> | undefined;
  /** A node that shuts down confirms no writes of others, also in maps that it opens later. */
  #isNodeEnding = false;
  #isDraining = false;
  #isFinished = false;

  constructor(ports: ClosingPorts, hosted: HostedMaps, writes: MapWrites) {
    this.#ports = ports;
    this.#hosted = hosted;
    this.#writes = writes;
    this.#slices = new WorkSlices((callback) => ports.host.nextTurn(callback));
  }

  get isNodeEnding(): boolean {
    return this.#isNodeEnding;
  }

  /** Starts the hand-overs of a node that shuts down. A later call of `all` sets their time limit and reports their outcome. */
  beginAll(open: ReadonlyMap<string, unknown>): void {
    this.#begun = this.all(open, DAY_MS);
  }

  /** Like `beginAll`, unless the last hand-overs are still running or cover everything. */
  drain(open: ReadonlyMap<string, unknown>): void {
    if (this.#isDraining || this.#isFinished) return;
    if (this.#isNodeEnding && !this.lacksSuccessor(open)) return;
    this.#isDraining = true;
    this.beginAll(open);
    void this.#begun?.then(() => (this.#isDraining = false));
  }

  lacksSuccessor(open: ReadonlyMap<string, unknown>): boolean {
    return [...open.keys(), ...this.#handing.keys()].some((name) => {
      const store = this.#ports.host.store(name);
      return (
        store === undefined || (store.hasContents && store.copies.custody.successor === undefined)
      );
    });
  }

  /**
   * The node shuts down: hands over these open stores, and those that are being closed. Resolves with the open stores that could not be
   * transferred within `limitMs`. A map that is being closed reports its own failure.
   */
  async all(open: ReadonlyMap<string, unknown>, limitMs: number): Promise<string[]> {
    const stores = [...open.keys(), ...this.#handing.keys()];
    const begun = this.#begun;
    this.#begun = undefined;
    this.#isNodeEnding = true;
    for (const [store, { mustStay }] of this.#loans) {
      if (mustStay()) this.#ports.trouble(unclaimedVotesError(store));
    }
    this.#loans.clear();
    const one = async (store: string): Promise<string[]> =>
      (await this.#handOver(store, limitMs, limitMs)) || !open.has(store) ? [] : [store];
    return [...new Set((await Promise.all([begun ?? [], ...stores.map(one)])).flat())];
  }

  /** Describes what a failed hand-over of this store has left behind. */
  describe(name: string): string {
    const store = this.#ports.host.store(name);
    return untransferredPart(name, store?.copies.custody.hasRecentWrite(store.heardAt) === true);
  }

  /** `remove` takes the map from the program. Writes that still wait for copies at the end reject with the error that it returns. */
  close(store: string, remove: () => Error, { keepSnapshot }: CloseOptions): Promise<void> {
    const { snapshots } = this.#ports.host;
    if (keepSnapshot === false) snapshots?.discardLedger(store);
    const isKept = keepSnapshot ?? (snapshots?.isNeeded(store) === true ? true : undefined);
    return this.#tracked(this.#close(store, remove(), isKept));
  }

  /** Lists the snapshots for the machine. A shared store has none that the other nodes lack. */
  async start(): Promise<void> {
    const { host } = this.#ports;
    const { snapshots } = host;
    if (snapshots?.isExclusive !== true) return;
    host.command({ type: "saved", stores: undefined });
    let stores = await snapshots.maps();
    // The failure is reported, and other nodes do not wait for this store.
    if (stores === undefined) host.command({ type: "saved", stores: [] });
    while (stores === undefined && !this.#isFinished) {
      await new Promise<void>((resolve) => this.#after(LIST_RETRY_MS, resolve));
      stores = await snapshots.maps();
    }
    if (stores !== undefined) host.command({ type: "saved", stores });
  }

  /**
   * Another node has found no replica of a store, and this node's snapshot may be the latest. Opens the store until it is handed over.
   */
  lend(store: string, loan: Loan): void {
    const { onLoaded, mustStay, settle } = loan;
    const { host } = this.#ports;
    const read = readStoreName(store);
    if (this.#handing.has(store) || host.store(store) !== undefined) return;
    const withdraw = (): void => host.command({ type: "kept", store, isKept: false });
    if (read === undefined || this.#isNodeEnding) return withdraw();
    const closed = new HearsayError("ERR_STATE", `${JSON.stringify(read.name)} was closed`);
    this.#handing.set(store, closed);
    this.#loans.set(store, loan);
    const isLent = (): boolean => this.#handing.get(store) === closed;
    const endLoan = (): void => {
      if (!isLent()) return;
      if (mustStay() && !this.#isNodeEnding) this.#after(LEND_MS, endLoan);
      else void this.#tracked(this.#close(store, closed, true));
    };
    this.#hosted.open(read.name, read.kind, (error) => {
      if (!isLent()) return settle(error);
      if (error === undefined) {
        onLoaded();
        return this.#after(LEND_MS, endLoan);
      }
      this.#handing.delete(store);
      void this.drop(store, closed, true);
      withdraw();
    });
  }

  /** Closes a store at once. */
  drop(store: string, closed: Error, isKept: boolean): Promise<void> {
    this.#writes.spread();
    this.#writes.abandon(store, closed);
    this.#loans.delete(store);
    return new Promise((resolve) => this.#hosted.close(store, isKept, resolve));
  }

  /** A map is opened again. Returns whether its store is still there. */
  cancel(store: string): boolean {
    this.#loans.delete(store);
    return this.#handing.delete(store);
  }

  /** Call this when a store has been opened, or opened again. */
  opened(store: string): void {
    this.#setEnding(store, this.#isNodeEnding);
  }

  /** The node stops, and the time for hand-overs is over. Resolves when the maps that were being closed are closed. */
  async finish(): Promise<void> {
    this.#isFinished = true;
    for (const cancel of this.#timers) cancel();
    for (const store of this.#handing.keys()) {
      void this.#handOver(store, 0, 0);
      this.#hosted.get(store)?.end();
    }
    await Promise.all(this.#inFlight);
  }

  /** A timer that `finish` cancels. */
  #after(ms: number, callback: () => void): void {
    const cancel = this.#ports.host.after(ms, () => {
      this.#timers.delete(cancel);
      callback();
    });
    this.#timers.add(cancel);
  }

  #tracked(closing: Promise<void>): Promise<void> {
    const done = closing.finally(() => this.#inFlight.delete(done));
    this.#inFlight.add(done);
    return done;
  }

  async #close(store: string, closed: Error, keepSnapshot: boolean | undefined): Promise<void> {
    const { host, readiness, trouble } = this.#ports;
    const map = this.#hosted.get(store);
    const isPrivate = (): boolean =>
      host.isAlone && !host.others && host.store(store)?.hasReplicas !== true;
    const isReopened = (): boolean => this.#handing.get(store) !== closed;
    this.#handing.set(store, closed);
    if (readiness.successorSearch !== undefined) await readiness.successorSearch;
    if (isReopened()) return;
    // Only an open map can write its snapshot, which is the only place for the writes of a node that is alone.
    if (isPrivate() && host.snapshots !== undefined && map?.isOpening === true) {
      await new Promise<void>((resolve) => map.afterOpening(resolve));
      if (isReopened()) return;
    }
    if (!isPrivate()) {
      const silentMs = CLOSE_TIMEOUT_MS + (host.isJoining ? FIRST_JOIN_MS : 0);
      const isSafe = await this.#handOver(store, silentMs, COPY_TIMEOUT_MS);
      if (!isSafe) trouble(noSuccessorError(this.describe(store)));
    }
    // Once the store is dropped, it must close at once, because the program can open another with its name.
    if (map !== undefined && host.store(store)?.loading.isStepping === true) {
      await new Promise<void>((resolve) => map.afterLoad(resolve));
    }
    if (isReopened()) return;
    this.#handing.delete(store);
    const isKept = keepSnapshot ?? host.store(store)?.copies.custody.successor === undefined;
    await this.drop(store, closed, isKept);
  }

  /** Resolves with `false` if the hand-over has failed, so that data may be lost. */
  #handOver(store: string, silentMs: number, copyingMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.#slices.add(START_SHARE, () => {
        this.#writes.spread();
        this.#setEnding(store, this.#isNodeEnding || this.#handing.has(store));
        this.#ports.host.command({ type: "handOver", store, silentMs, copyingMs }, (error) => {
          resolve((error as HearsayError | undefined)?.code !== "ERR_TIMEOUT");
        });
      });
    });
  }

  #setEnding(store: string, isEnding: boolean): void {
    const { host } = this.#ports;
    if (host.store(store)?.copies.isEnding !== !isEnding) return;
    host.command(mutationOf(host, store, { type: "ending", isEnding }));
  }
}

/** A deadline `ms` from now, on the timers of the maps' host. */
export function deadlineAfter<T>(
  host: NodeMapHost,
  ms: number,
  onTimeout: () => T,
): WaitDeadline<T> {
  const clock = { wake: (_: unknown, callback: () => void) => host.after(ms, callback) };
  return { clock, at: later(host.now(), ms), onTimeout };
}
