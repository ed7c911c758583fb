/**
 * Tells a program how virtual time passes in its simulations, to show how far they are.
 *
 *     World.run, runUntil ─▶ Timeline ─▶ Passing ─┐
 *     Crowd.run, runUntil, round ──────▶ Passing ─┴─▶ the one listener of the thread
 *
 * The listener learns numbers alone, so it cannot change what happens.
 * @module
 */

/** Virtual time that has passed in a simulation since it last told. */
export interface Passage {
  readonly ms: number;
  /** Synchronous rounds of a crowd, also parts of one. Their `ms` are 0. */
  readonly rounds: number;
  /** Virtual ms that the present `World.run` has still to do; 0 if the end is not known. */
  readonly aheadMs: number;
}

/** Learns how virtual time passes. */
export type PassageListener = (passage: Passage) => void;

/** Events between two calls, less one: a power of two, less one. */
const EVENTS_MASK = 1023;

let listener: PassageListener | undefined;

/**
 * Calls `next` again and again while a `World`, `Cluster` or `Crowd` of this thread runs, whoever
 * has made it. `undefined` ends that.
 */
export function hearPassage(next: PassageListener | undefined): void {
  listener = next;
}

/** What one simulation tells. */
export class Passing {
  #events = 0;
  #toldAt = 0;
  /** The part of the present round that was told. */
  #toldPart = 0;

  /** An event is over. */
  event(now: number, end: number): void {
    if ((++this.#events & EVENTS_MASK) !== 0 || listener === undefined) return;
    const ms = now - this.#toldAt;
    this.#toldAt = now;
    listener({ ms, rounds: 0, aheadMs: end - now });
  }

  /** So many of the turns of a round are over. */
  turns(done: number, all: number): void {
    if ((done & EVENTS_MASK) !== 0 && done !== all) return;
    const part = all === 0 ? 1 : done / all;
    if (part === this.#toldPart) return;
    listener?.({ ms: 0, rounds: part - this.#toldPart, aheadMs: 0 });
    this.#toldPart = done === all ? 0 : part;
  }
}
