/**
 * Limits on the streams that others have opened.
 *
 *     accepted ──first byte──┬─ an exchange, such as a join ──▶ keeps its place until it ends
 *                            └─ a link ───────────────────────▶ gives it up: links have a limit of their own
 *
 * Until its first byte, a link looks like any other stream. So each member adds one slot for such
 * streams: when all members dial at once, a join still finds room.
 * @module
 */
import { addressHost } from "../kernel/index.ts";
import type { Address } from "../kernel/index.ts";

export interface AcceptedLimits {
  /** Streams opened by others, without links. More are closed (`tooManyStreams`). */
  readonly maxAcceptedStreams: number;
  /** Streams opened from one IP address, without links. More are closed (`tooManyOfOneSource`). */
  readonly maxAcceptedPerSource: number;
}

/** Counts streams, in total and by source IP address. */
export class AcceptedStreams {
  readonly #limits: AcceptedLimits;
  readonly #bySource = new Map<string, number>();
  #all = 0;

  constructor(limits: AcceptedLimits) {
    this.#limits = limits;
  }

  /**
   * The drop reason if no further stream from `from` fits, with `extra` slots beyond the limits.
   */
  refusal(from: Address, extra: number): string | undefined {
    const { maxAcceptedStreams, maxAcceptedPerSource } = this.#limits;
    if (this.#all >= maxAcceptedStreams + extra) return "tooManyStreams";
    const fromThere = this.#bySource.get(addressHost(from)) ?? 0;
    return fromThere >= maxAcceptedPerSource + extra ? "tooManyOfOneSource" : undefined;
  }

  /** Adds or removes one stream of this source. */
  count(from: Address, change: 1 | -1): void {
    this.#all += change;
    const source = addressHost(from);
    const left = (this.#bySource.get(source) ?? 0) + change;
    if (left === 0) this.#bySource.delete(source);
    else this.#bySource.set(source, left);
  }
}
