/**
 * Reports about clocks: about this node's clock once for each state, about those of other nodes once a minute.
 * @module
 */
import { HearsayError, later } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";

/** Time between two reports about clocks of other nodes. It keeps logs short. */
const QUIET_MS = 60_000;

export class ClockReports {
  readonly #trouble: (error: HearsayError) => void;
  #offMs = 0;
  #quietUntil: Instant = 0 as Instant;

  constructor(trouble: (error: HearsayError) => void) {
    this.#trouble = trouble;
  }

  /** How far this node's clock was off when that began; 0 while it is right. */
  get offMs(): number {
    return this.#offMs;
  }

  /** Reports this node's clock. All maps notice the same, so that a state that is known already is not reported again. */
  off(offMs: number): void {
    if ((offMs === 0) === (this.#offMs === 0)) return;
    this.#offMs = offMs;
    if (offMs === 0) return;
    const seconds = Math.round(Math.abs(offMs) / 1000);
    const message =
      offMs > 0
        ? `this machine's clock is ${seconds} s ahead of the other nodes: writes to maps get their time`
        : `this machine's clock is ${seconds} s behind the other nodes`;
    this.#trouble(new HearsayError("ERR_CLOCK", message, { received: offMs }));
  }

  /** Reports writes that come from a wrong clock. */
  fromFuture(map: string, rows: number, now: Instant): void {
    if (now < this.#quietUntil) return;
    this.#quietUntil = later(now, QUIET_MS);
    const message = `${rows} writes of map ${map} have a time in the future: the clock of another machine is or was ahead, or this one is behind`;
    this.#trouble(new HearsayError("ERR_CLOCK", message));
  }
}
