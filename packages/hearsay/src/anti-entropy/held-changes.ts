/**
 * Changes for replicas that are not asked to confirm them, while a program awaits one write after the other.
 *
 *     to the replica that confirms   │ │ │ │ │ │ │ │ │ │ │ │
 *     to the others                 │       ║       ║       ║
 *
 * The program then waits for one system call and not for one for each replica, and the others wake once for many changes.
 * @module
 */
import { later, NEVER } from "../kernel/index.ts";
import type { Instant, PeerId } from "../kernel/index.ts";
import type { Change } from "./messages.ts";

type HeldChange = readonly [peer: PeerId, change: Change];

export interface SavedHeldChanges {
  readonly held: readonly HeldChange[];
  readonly deadline: Instant;
  readonly latestAt: number;
}

/** Writes that follow each other faster than this are held. Our choice: several round trips in a data centre. */
const FREQUENT_MS = 4;
/** They are held so long at most. Our choice: half of the 20 ms within which every replica has a write. */
const HOLD_MS = 10;
/** Larger changes are worth a system call of their own. Our choice: about a packet. */
const HELD_BYTES = 2048;

export class HeldChanges {
  deadline: Instant = NEVER;
  #held: HeldChange[] = [];
  #latestAt = -Infinity;

  /** A write waits for copies. Returns whether its other receivers can wait. */
  mayHold(delta: Uint8Array, now: Instant): boolean {
    const isFrequent = now - this.#latestAt < FREQUENT_MS;
    this.#latestAt = now;
    return isFrequent && delta.length <= HELD_BYTES;
  }

  add(peer: PeerId, change: Change, now: Instant): void {
    if (this.#held.push([peer, change]) === 1) this.deadline = later(now, HOLD_MS);
  }

  take(): readonly HeldChange[] {
    const held = this.#held;
    this.#held = [];
    this.deadline = NEVER;
    return held;
  }

  save(): SavedHeldChanges {
    return { held: [...this.#held], deadline: this.deadline, latestAt: this.#latestAt };
  }

  restore({ held, deadline, latestAt }: SavedHeldChanges): void {
    this.#held = [...held];
    this.deadline = deadline;
    this.#latestAt = latestAt;
  }
}
