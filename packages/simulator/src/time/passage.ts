/**
 * Reports how virtual time passes, so that a program can show the progress of its simulations.
 *
 *     World.run, runUntil ─▶ Timeline ─▶ PassageReporter ─┐
 *     Crowd.run, runUntil, round ──────▶ PassageReporter ─┴─▶ the one listener of the thread
 *
 * The listener gets only numbers, so it cannot change what happens.
 * @module
 */

/** Virtual time that has passed in a simulation since its last report. */
export interface Passage {
  readonly ms: number;
  /** The synchronous rounds of a crowd, including partial rounds. Rounds add nothing to `ms`. */
  readonly rounds: number;
  /**
   * The virtual milliseconds that remain in the current `World.run`, or 0 if the end is unknown.
   */
  readonly aheadMs: number;
}

/** Receives how virtual time passes. */
export type PassageListener = (passage: Passage) => void;

/** One report for 1,024 events. Often enough for a progress line, and it costs nothing. */
const EVENTS_MASK = 1023;

let listener: PassageListener | undefined;

/**
 * Calls `next` again and again while a `World`, `Cluster` or `Crowd` of this thread runs, whoever
 * has made it. `undefined` ends that.
 */
export function hearPassage(next: PassageListener | undefined): void {
  listener = next;
}

/** The reports of one simulation. */
export class PassageReporter {
  #events = 0;
  #reportedAt = 0;
  /** The part of the present round that was reported. */
  #reportedPart = 0;

  /** An event is over. */
  event(now: number, end: number): void {
    if ((++this.#events & EVENTS_MASK) !== 0 || listener === undefined) return;
    const ms = now - this.#reportedAt;
    this.#reportedAt = now;
    listener({ ms, rounds: 0, aheadMs: end - now });
  }

  /** So many of the turns of a round are over. */
  turns(done: number, all: number): void {
    if ((done & EVENTS_MASK) !== 0 && done !== all) return;
    const part = all === 0 ? 1 : done / all;
    if (part === this.#reportedPart) return;
    listener?.({ ms: 0, rounds: part - this.#reportedPart, aheadMs: 0 });
    this.#reportedPart = done === all ? 0 : part;
  }
}
