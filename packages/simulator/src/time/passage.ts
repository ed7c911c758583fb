/**
 * Reports the progress of virtual time, so that a program can display the progress of its
 * simulations.
 *
 *     World.run, runUntil ─▶ Timeline ─▶ PassageReporter ─┐
 *     Crowd.run, runUntil, round ──────▶ PassageReporter ─┴─▶ the thread's single listener
 *
 * The listener receives only numbers, so it cannot affect the simulation.
 * @module
 */

/** The virtual time that has passed in a simulation since its last report. */
export interface Passage {
  readonly ms: number;
  /**
   * The number of synchronous rounds that a crowd has run, which can be fractional. Rounds add
   * nothing to `ms`.
   */
  readonly rounds: number;
  /**
   * The virtual milliseconds that remain in the current `World.run`, or 0 if the end is unknown.
   */
  readonly aheadMs: number;
}

/** A function that receives reports on the progress of virtual time. */
export type PassageListener = (passage: Passage) => void;

/**
 * A report is made every 1,024 events, which is often enough for a progress line and has a
 * negligible cost.
 */
const EVENTS_MASK = 1023;

let listener: PassageListener | undefined;

/**
 * Sets the listener that is called periodically while any `World`, `Cluster` or `Crowd` of this
 * thread runs. Pass `undefined` to remove the listener.
 */
export function hearPassage(next: PassageListener | undefined): void {
  listener = next;
}

/** Reports the progress of one simulation. */
export class PassageReporter {
  #events = 0;
  #reportedAt = 0;
  /** The fraction of the current round that has already been reported. */
  #reportedPart = 0;

  /** Called after each event. */
  event(now: number, end: number): void {
    if ((++this.#events & EVENTS_MASK) !== 0 || listener === undefined) return;
    const ms = now - this.#reportedAt;
    this.#reportedAt = now;
    listener({ ms, rounds: 0, aheadMs: end - now });
  }

  /** Called when `done` of the `all` nodes in a round have run. */
  turns(done: number, all: number): void {
    if ((done & EVENTS_MASK) !== 0 && done !== all) return;
    const part = all === 0 ? 1 : done / all;
    if (part === this.#reportedPart) return;
    listener?.({ ms: 0, rounds: part - this.#reportedPart, aheadMs: 0 });
    this.#reportedPart = done === all ? 0 : part;
  }
}
