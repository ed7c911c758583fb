/**
 * Waits, within the caller's time limit, while the machine hands on the latest keys of a map, or finds a successor for it.
 * @see protocols/maps/replication/last-keys.ts, protocols/maps/anti-entropy/hand-overs.ts
 * @module
 */
import { later, waitFor } from "../../core/kernel/index.ts";
import type { HearsayError, WaitDeadline } from "../../core/kernel/index.ts";
import { mutationOf } from "../../protocols/maps/replication/index.ts";
import type { HandedOn, MapMutation, NodeMapHost } from "../../protocols/maps/replication/index.ts";
import { noop } from "../noop.ts";
import type { MapWrites } from "./map-writes.ts";
import { WorkSlices } from "./work-slices.ts";

export interface LastWritesPorts {
  readonly host: NodeMapHost;
  /** Resolves when the node's first attempt to join has ended; `undefined` if it is not under way. */
  readonly firstJoin: () => Promise<void> | undefined;
}

type Waiter = (outcome: HandedOn) => void;

/**
 * The longest wait for keys that have probably spread, or that no other node is known to want. Members that hang do not decline. As long
 * as `stop` waits for the last writes.
 */
const SHORT_WAIT_MS = 250;
/**
 * Shares of a turn: for a look at a map, and for one slice of its keys. A turn then takes a few ms.
 */
const SHARES = { check: 1 / 64, slice: 1 / 4 } as const;
const NOT_ASKED: HandedOn = { isComplete: false, unconfirmed: 0 };

export class LastWrites {
  readonly #ports: LastWritesPorts;
  readonly #writes: MapWrites;
  /** By store. A map can be closed while its node ends. */
  readonly #waiters = new Map<string, Set<Waiter>>();
  readonly #slices: WorkSlices;

  constructor(ports: LastWritesPorts, writes: MapWrites) {
    this.#ports = ports;
    this.#writes = writes;
    this.#slices = new WorkSlices((callback) => ports.host.nextTurn(callback));
  }

  /** Whether a store has something to hand on. */
  hasAny(store: string): boolean {
    return this.#ports.host.store(store)?.copies.last.hasAny === true;
  }

  /** Whether another node holds a store, or has done so lately. */
  isShared(store: string): boolean {
    const { host } = this.#ports;
    return host.store(store)?.hasReplicas === true || host.isListed(store);
  }

  /** A store that is about to end confirms no write of others. */
  setEnding(store: string, isEnding: boolean): void {
    if (this.#ports.host.store(store)?.copies.isEnding === !isEnding) {
      this.#mutate(store, { type: "ending", isEnding });
    }
  }

  /**
   * Resolves when a node that stays has the latest keys, when no member can take them, or after `limitMs`. With `needsHolder`, another
   * node must also confirm that it holds the map.
   */
  handOn(name: string, limitMs: number, needsHolder = false): Promise<HandedOn> {
    this.#writes.spread();
    this.setEnding(name, true);
    if (!needsHolder && !this.hasAny(name)) return Promise.resolve(NOT_ASKED);
    return new Promise((resolve) => {
      this.#slices.add(SHARES.slice, () => resolve(this.#begin(name, limitMs, needsHolder)));
    });
  }

  /** The same for one of all the maps of a node that ends. Resolves with `false` if writes are unconfirmed. */
  async handOnInTurn(name: string, limitMs: number): Promise<boolean> {
    const { unconfirmed } = await new Promise<HandedOn>((resolve) => {
      this.#slices.add(SHARES.check, () => resolve(this.handOn(name, limitMs)));
    });
    return unconfirmed === 0;
  }

  /** Resolves with `false` if no other holder has confirmed in time that it has all of an ending store. */
  handOver(store: string, silentMs: number, copyingMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      this.#slices.add(SHARES.check, () => {
        this.#ports.host.command({ type: "handOver", store, silentMs, copyingMs }, (error) => {
          resolve((error as HearsayError | undefined)?.code !== "ERR_TIMEOUT");
        });
      });
    });
  }

  /** The machine has ended the hand-over of a store. */
  handedOn(store: string, { isComplete, unconfirmed }: HandedOn): void {
    for (const waiter of this.#waiters.get(store) ?? []) waiter({ isComplete, unconfirmed });
  }

  /** Ends the wait for a store at once. */
  giveUp(store: string): void {
    if (this.#waiters.has(store)) this.#mutate(store, { type: "giveUp" });
    void this.handOver(store, 0, 0);
  }

  /** The node has stopped. */
  close(): void {
    for (const store of this.#waiters.keys()) this.handedOn(store, NOT_ASKED);
  }

  /** The time limit counts from here, so each map sends at least its first slice. */
  #begin(name: string, limitMs: number, needsHolder: boolean): Promise<HandedOn> | HandedOn {
    const { host, firstJoin } = this.#ports;
    const store = host.store(name);
    if (store === undefined) return NOT_ASKED;
    const { search, copies } = store;
    const wasShared = this.isShared(name);
    const isShared = wasShared || search.isOn || copies.last.copied.hasAny;
    const { hasRecent } = copies.last;
    const isUrgent = needsHolder || (isShared && hasRecent);
    const joined = firstJoin();
    const waiters = this.#waiters.get(name) ?? new Set();
    this.#waiters.set(name, waiters);
    let isLastMember = false;
    const resultOf = (outcome: HandedOn, isLate: boolean): HandedOn => {
      // Neither a map without other replicas nor the last member causes a `trouble` event.
      const mayBeShared = wasShared || this.isShared(name) || (isLate && search.isOn);
      return mayBeShared && !isLastMember ? outcome : { ...outcome, unconfirmed: 0 };
    };
    let end: Waiter = noop;
    const waiter: Waiter = (outcome) => end(resultOf(outcome, false));
    const giveUp = (): HandedOn => {
      const result = resultOf({ ...copies.last.outcome, isComplete: false }, true);
      end(result);
      if (waiters.size === 0) this.#mutate(name, { type: "giveUp" });
      return result;
    };
    const send = (isFirst: boolean): void => {
      if (!waiters.has(waiter)) return;
      if (isFirst) isLastMember = isShared && !host.isListed(name) && host.others === 0;
      const slice = {
        type: "handOn",
        needsHolder: isFirst && needsHolder,
        isSliced: true,
      } as const;
      this.#mutate(name, slice, (error) => {
        if (error !== undefined || host.store(name)?.copies.last.hasUnsent !== true) return;
        this.#slices.add(SHARES.slice, () => send(false));
      });
    };
    const isShort = !isUrgent && joined === undefined && limitMs > SHORT_WAIT_MS;
    const handedOn = waitFor<HandedOn>(
      ({ resolve }) => {
        end = resolve;
        waiters.add(waiter);
        const giveUpUnlessShared = (): void => {
          if (!hasRecent || !this.isShared(name)) giveUp();
        };
        const cancel = isShort ? host.after(SHORT_WAIT_MS, giveUpUnlessShared) : noop;
        return () => {
          cancel();
          waiters.delete(waiter);
          if (waiters.size === 0) this.#waiters.delete(name);
        };
      },
      { deadline: deadlineAfter(host, limitMs, giveUp) },
    );
    if (joined === undefined) send(true);
    else void joined.then(() => this.#slices.add(SHARES.slice, () => send(true)));
    return handedOn;
  }

  #mutate(store: string, mutation: MapMutation, done?: (error?: Error) => void): void {
    const { host } = this.#ports;
    host.command(mutationOf(host, store, mutation), done);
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
