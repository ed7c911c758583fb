/**
 * Checks with datagrams whether a node still runs at an address that refuses connections, because a
 * restarting proxy refuses them too.
 *
 * Invariant: an address counts as vacant only if it has missed several probes in a row, and no
 * message has come from it since.
 * @module
 */
import { NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import type { PeerEntry } from "../overlay/index.ts";

/** A known peer or, without a name, any node at a listed address. */
export interface Absentee {
  readonly address: Address;
  readonly name?: string;
}

interface Call extends Absentee {
  /** The probes since the last sign of life. The wait after the last probe counts as one more. */
  steps: number;
  nextAt: number;
}

const PROBES = 4;

export class RollCall {
  readonly #calls = new Map<string, Call>();

  get deadline(): number {
    return Math.min(NEVER, ...this.#open.map(({ nextAt }) => nextAt));
  }

  /** Whether one of these nodes, or a node that has answered earlier, may be running. */
  awaits(absentees: readonly Absentee[]): boolean {
    return this.#open.length > 0 || absentees.some((one) => !this.#calls.has(keyOf(one)));
  }

  /**
   * Returns the addresses to probe now. Steps are counted instead of time, so that a pause of this
   * process makes no address vacant.
   * @param replyMs the duration of a recent inquiry, which takes two round trips
   */
  advance(
    absentees: readonly Absentee[],
    hasClosed: (absentee: Absentee) => boolean,
    replyMs: number,
    now: Instant,
  ): Address[] {
    const wanted = new Map(absentees.map((one) => [keyOf(one), one]));
    for (const [key, { address, name }] of wanted) {
      if (!this.#calls.has(key))
        this.#calls.set(key, { address, ...(name && { name }), steps: 0, nextAt: now });
    }
    const due = new Set<Address>();
    for (const [key, call] of this.#calls) {
      if (!wanted.has(key) && (!isOpen(call) || hasClosed(call))) this.#calls.delete(key);
      else if (isOpen(call) && now >= call.nextAt) {
        call.nextAt = now + Math.min(RESPONSE_MS, Math.max(ROUND_TRIP_MS, replyMs)) / 2;
        if (++call.steps <= PROBES) due.add(call.address);
      }
    }
    return [...due];
  }

  /** Drops each incomplete call when its next probe is due. A node with a peer needs no roll call. */
  suspend(now: Instant): void {
    for (const [key, call] of this.#calls)
      if (isOpen(call) && now >= call.nextAt) this.#calls.delete(key);
  }

  /**
   * Starts the calls of this node again after a pause. Returns whether the node was being called.
   * @param from the address at which the node was reached, which it may not advertise
   */
  onSignOfLife(peer: PeerEntry, from: Address, now: Instant): boolean {
    if (this.#calls.size === 0) return false;
    const keys = [keyOf(peer), peer.address, from];
    const calls = keys.flatMap((key) => this.#calls.get(key) ?? []);
    for (const call of calls) Object.assign(call, { steps: 0, nextAt: now + RESPONSE_MS });
    return calls.length > 0;
  }

  get #open(): Call[] {
    return [...this.#calls.values()].filter(isOpen);
  }
}

function isOpen({ steps }: Call): boolean {
  return steps <= PROBES;
}

function keyOf({ address, name }: Absentee): string {
  return name === undefined ? address : `${address} ${name}`;
}
