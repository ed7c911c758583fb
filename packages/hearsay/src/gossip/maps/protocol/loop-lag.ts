/**
 * Detects an overloaded node by its event-loop lag: the delay of a timer, plus the time to process
 * the input that arrived meanwhile.
 * @module
 */
import { later, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MapHost } from "./map-host.ts";

/**
 * The sampling interval, the lag above which a node is overloaded, and how long the node then
 * counts as overloaded. The driver treats the same lag as a pause of the process. Five samples
 * without lag end the overloaded state.
 */
const LAG = { everyMs: 1000, busyFromMs: 250, busyForMs: 5000 } as const;

export class LoopLag {
  readonly #host: MapHost;
  readonly #isNeeded: () => boolean;
  readonly #onBusy: (forMs: number) => void;
  /**
   * `#timerAt` is the time at which the timer is due. `#queuedAt` is the due time of an earlier
   * timer whose sample is still queued behind pending input.
   */
  #timerAt: Instant = NEVER;
  #queuedAt: Instant = NEVER;
  #busyUntil = 0 as Instant;
  #cancel: (() => void) | undefined;

  constructor(host: MapHost, isNeeded: () => boolean, onBusy: (forMs: number) => void) {
    this.#host = host;
    this.#isNeeded = isNeeded;
    this.#onBusy = onBusy;
  }

  get isBusy(): boolean {
    return this.#host.now() < this.#busyUntil || this.#lagMs > LAG.busyFromMs;
  }

  /** Takes samples as long as they are needed. */
  watch(): void {
    const host = this.#host;
    if (this.#timerAt !== NEVER || host.nextTurn === undefined || !this.#isNeeded()) return;
    this.#timerAt = later(host.now(), LAG.everyMs);
    this.#cancel = host.after(LAG.everyMs, () => {
      this.#judge();
      if (this.#queuedAt === NEVER) {
        this.#queuedAt = this.#timerAt;
        host.nextTurn?.(() => {
          this.#judge();
          this.#queuedAt = NEVER;
        });
      }
      this.#timerAt = NEVER;
      this.watch();
    });
  }

  stop(): void {
    this.#cancel?.();
  }

  get #lagMs(): number {
    return this.#host.now() - Math.min(this.#timerAt, this.#queuedAt);
  }

  #judge(): void {
    const lagMs = this.#lagMs;
    if (lagMs <= LAG.busyFromMs) return;
    // Extend the period by the lag, because a long lag also delays the next sample.
    const forMs = LAG.busyForMs + Math.min(lagMs, LAG.busyForMs);
    this.#busyUntil = later(this.#host.now(), forMs);
    this.#onBusy(forMs);
  }
}
