/**
 * Reports a halt (a ring or job being unavailable) once it has lasted for some time, and then every
 * minute, so that each reminder gives the current reason.
 * @module
 */
import { later, REPORT_INTERVAL_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Lasting } from "../../../runtime/events/lasting-troubles.ts";
import type { Halt } from "../../agreement/protocol/index.ts";

type HaltCause = Pick<Halt, "cure" | "missing"> & { readonly why: string };

export class HaltWatch {
  readonly #clock: Pick<Clock, "now" | "wake">;
  readonly #afterMs: number;
  readonly #report: (forMs: number) => void;
  #since: Instant | undefined;
  #isReported = false;
  #cancel: () => void = noop;

  constructor(
    clock: Pick<Clock, "now" | "wake">,
    afterMs: number,
    report: (forMs: number) => void,
  ) {
    this.#clock = clock;
    this.#afterMs = afterMs;
    this.#report = report;
  }

  /** How long the current halt has lasted, or 0 if there is no halt. */
  get forMs(): number {
    return this.#since === undefined ? 0 : Math.round(this.#clock.now() - this.#since);
  }

  /** Whether the current halt has lasted long enough to be reported. */
  get isReported(): boolean {
    return this.#isReported;
  }

  /**
   * Describes the current halt, so that it can be reported together with other halts that have the
   * same cause.
   */
  lasting(kind: Lasting["kind"], name: string, halt: HaltCause): Lasting {
    const since = this.#since;
    return { kind, name, cause: causeOfHalt(halt), persists: () => this.#since === since };
  }

  set(isHalted: boolean): void {
    if (isHalted === (this.#since !== undefined)) return;
    this.#cancel();
    this.#isReported = false;
    this.#since = isHalted ? this.#clock.now() : undefined;
    if (isHalted) this.#reportIn(this.#afterMs);
  }

  #reportIn(ms: number): void {
    this.#cancel = this.#clock.wake(later(this.#clock.now(), ms), () => {
      this.#reportIn(REPORT_INTERVAL_MS);
      this.#isReported = true;
      this.#report(this.forMs);
    });
  }
}

/**
 * Returns a key by which halts with the same cause are grouped. It omits the message, because that
 * names the leader of each ring.
 */
export function causeOfHalt({ why, cure, missing }: HaltCause): string {
  return JSON.stringify([why, cure, missing.toSorted()]);
}
