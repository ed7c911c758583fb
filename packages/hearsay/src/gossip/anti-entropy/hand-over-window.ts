/**
 * Limits the hand-overs that are in flight. If a node began thousands at once, their answers would
 * queue up, each successor would seem silent, and further members would be asked for the same
 * copies.
 *
 *     queued ──▶ in the window ──▶ ended
 *                     └──▶ overdue, or waiting for no answer: continues outside the window
 * @see hand-overs.ts
 * @module
 */
import { later, LazyMap, LazySet, NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/**
 * The size of the window, and the longest time for which a hand-over keeps its place. Even if all
 * replicas are silent, 16,384 hand-overs begin within the default `closeTimeoutMs`.
 */
const WINDOW = { size: 512, ms: 200 } as const;

export class HandOverWindow {
  /** The time at which `next` returns a store. */
  deadline: Instant = NEVER;
  private readonly queued = new LazySet<string>();
  /** The time at which each hand-over in the window loses its place, earliest first. */
  private readonly places = new LazyMap<string, Instant>();
  /** The hand-overs that have begun and not ended, inside or outside the window. */
  private readonly begun = new LazySet<string>();

  /** The number of hand-overs that have begun and not ended. */
  get running(): number {
    return this.begun.size;
  }

  /** The number of windows that the running hand-overs would fill. It is at least 1. */
  get load(): number {
    return Math.max(1, Math.ceil(this.begun.size / WINDOW.size));
  }

  /** Returns whether a hand-over may proceed. Otherwise it is queued. */
  admit(store: string, now: Instant): boolean {
    if (this.begun.has(store)) return true;
    const isFree = this.queued.size === 0 && this.places.size < WINDOW.size;
    if (isFree) this.#begin(store, now);
    else this.queued.add(store);
    this.#schedule(now);
    return isFree;
  }

  /** Admits the oldest queued hand-over if there is a place for it, and returns its store. */
  next(now: Instant): string | undefined {
    if (now < this.deadline) return undefined;
    const [store] = this.queued;
    const [oldest] = this.places.keys();
    if (this.places.size >= WINDOW.size) this.places.delete(oldest as string);
    this.queued.delete(store as string);
    this.#begin(store as string, now);
    this.#schedule(now);
    return store;
  }

  /** Lets a hand-over keep its place, because its successor is busy and not silent. */
  renew(store: string, now: Instant): void {
    if (!this.places.delete(store)) return;
    this.#begin(store, now);
    this.#schedule(now);
  }

  /** Frees the place of a hand-over that waits for no answer. */
  vacate(store: string, now: Instant): void {
    if (this.places.delete(store)) this.#schedule(now);
  }

  end(store: string, now: Instant): void {
    this.queued.delete(store);
    this.places.delete(store);
    this.begun.delete(store);
    this.#schedule(now);
  }

  #schedule(now: Instant): void {
    if (this.queued.size === 0) this.deadline = NEVER;
    else if (this.places.size < WINDOW.size) this.deadline = now;
    else this.deadline = this.places.values().next().value as Instant;
  }

  #begin(store: string, now: Instant): void {
    this.begun.add(store);
    this.places.set(store, later(now, WINDOW.ms));
  }
}
