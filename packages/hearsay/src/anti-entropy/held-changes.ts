/**
 * Changes for replicas that are not asked to confirm them, while a program awaits one write after the other.
 *
 *     to the replica that confirms   │ │ │ │ │ │ │ │ │ │ │ │
 *     to the others                 │       ║       ║       ║
 *
 * The program then waits for one system call and not for one for each replica, and the others merge one delta for many changes.
 * @module
 */
import { later, NEVER } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import type { Branch } from "../multicast/index.ts";

/** Changes of one store for the same receivers. */
interface Batch {
  readonly store: string;
  readonly branches: readonly Branch[];
  readonly deltas: Uint8Array[];
  bytes: number;
}

export interface SavedHeldChanges {
  readonly held: readonly Batch[];
  readonly deadline: Instant;
  readonly latestAt: number;
}

/**
 * Writes that follow each other faster than this are held. Several round trips in a data centre.
 */
const FREQUENT_MS = 4;
/** They are held so long at most. Half of the 20 ms within which every replica has a write. */
const HOLD_MS = 10;
/** Larger changes are worth a system call of their own. About a packet. */
const HELD_BYTES = 2048;
/** A batch takes no further change from this size on. Far below the limit of a frame. */
const BATCH_BYTES = 16_384;

export class HeldChanges {
  deadline: Instant = NEVER;
  #held: Batch[] = [];
  #latestAt = -Infinity;

  /** A write waits for copies. Returns whether its other receivers can wait. */
  mayHold(delta: Uint8Array, now: Instant): boolean {
    const isFrequent = now - this.#latestAt < FREQUENT_MS;
    this.#latestAt = now;
    return isFrequent && delta.length <= HELD_BYTES;
  }

  add(store: string, branches: readonly Branch[], delta: Uint8Array, now: Instant): void {
    if (this.#held.length === 0) this.deadline = later(now, HOLD_MS);
    const batch = this.#held.findLast((one) => one.store === store);
    if (batch !== undefined && batch.bytes < BATCH_BYTES && areSame(batch.branches, branches)) {
      batch.deltas.push(delta);
      batch.bytes += delta.length;
    } else this.#held.push({ store, branches, deltas: [delta], bytes: delta.length });
  }

  take(): readonly Batch[] {
    const held = this.#held;
    this.#held = [];
    this.deadline = NEVER;
    return held;
  }

  save(): SavedHeldChanges {
    return { held: this.#held.map(copyOf), deadline: this.deadline, latestAt: this.#latestAt };
  }

  restore({ held, deadline, latestAt }: SavedHeldChanges): void {
    this.#held = held.map(copyOf);
    this.deadline = deadline;
    this.#latestAt = latestAt;
  }
}

function areSame(a: readonly Branch[], b: readonly Branch[]): boolean {
  const isInB = ({ peer, reach }: Branch, i: number): boolean =>
    b[i]?.peer === peer && b[i].reach === reach;
  return a.length === b.length && a.every(isInB);
}

function copyOf(batch: Batch): Batch {
  return { ...batch, deltas: [...batch.deltas] };
}
