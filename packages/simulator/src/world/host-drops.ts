/**
 * Counts the input that a host drops before it reaches the machine, which therefore cannot count
 * it.
 * @module
 */
import type { DecodeError } from "../../../hearsay/src/core/kernel/index.ts";
import type { HostCounts } from "./node-spec.ts";

export class HostDrops {
  readonly #byReason = new Map<string, number>();
  #buffer = 0;

  get counts(): HostCounts {
    const envelopeDrops = [...this.#byReason.values()].reduce((sum, count) => sum + count, 0);
    const envelopeDropReasons = Object.fromEntries(this.#byReason);
    return { bufferDrops: this.#buffer, envelopeDrops, envelopeDropReasons };
  }

  /** Counts a datagram that was dropped because the socket's buffer was full. */
  overflow(): void {
    this.#buffer++;
  }

  /** Counts an envelope that could not be opened. */
  refuse({ reason }: DecodeError): void {
    this.#byReason.set(reason, (this.#byReason.get(reason) ?? 0) + 1);
  }

  /** Resets the counters for a new process. */
  clear(): void {
    this.#buffer = 0;
    this.#byReason.clear();
  }
}
