/**
 * Reports a job that keeps losing its lease. Such a job has a runner most of the time and throws
 * nothing, but it may never finish its work.
 * @module
 */
import { HearsayError, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Rings } from "../../rings/api/rings.ts";

/** A job is reported at every third loss of its lease. */
const LOSSES_PER_REPORT = 3;
/** A loss that comes later than this after the previous loss starts a new series. */
const SERIES_MS = 60 * MINUTE_MS;

export class JobRestarts {
  readonly #name: string;
  readonly #rings: Pick<Rings, "clock" | "host">;
  #count = 0;
  #lastAt = -Infinity;

  constructor(name: string, rings: Pick<Rings, "clock" | "host">) {
    this.#name = name;
    this.#rings = rings;
  }

  /** Called with the reason of the signal after each run on this node. */
  aborted(reason: unknown): void {
    const now = this.#rings.clock.now();
    const isLoss = reason instanceof HearsayError && reason.received === "leaseEnded";
    if (!isLoss || now - this.#lastAt > SERIES_MS) this.#count = 0;
    this.#lastAt = now;
    if (!isLoss || ++this.#count % LOSSES_PER_REPORT > 0) return;
    const message =
      `job ${this.#name} keeps restarting: this node's lease has expired in ${this.#count} consecutive runs. ` +
      'If the process blocks its event loop for seconds, move that work to a worker thread. If the network is slow, use the preset "wan"';
    this.#rings.host.trouble(new HearsayError("ERR_LEASE_LOST", message, { received: "restarts" }));
  }
}
