/**
 * Prolongs a shutdown while its data is still moving, on both kinds of node.
 *
 * Invariant: `prepare` runs before the first extension, because the platform may kill the process
 * during it. The extensions add up to at most `MAX_EXTENSION_MS`, because the progress may be
 * unrelated traffic.
 * @module
 */
import { HearsayError, MINUTE_MS, RESPONSE_MS } from "../../core/kernel/index.ts";

export const MAX_EXTENSION_MS: number = MINUTE_MS;
/** A hand-over sends no bulk data while the replicas compare their contents. */
const HAND_OVER_PAUSE_MS = 5 * RESPONSE_MS;
/** Keeps a log line readable. The error's `received` field lists all items. */
const MAX_NAMED = 20;

export class Extension {
  readonly #isMoving: (pauseMs: number) => boolean;
  readonly #prepare: () => void;
  #totalMs = 0;

  /** @param isMoving whether data has moved within the given time */
  constructor(isMoving: (pauseMs: number) => boolean, prepare: () => void) {
    this.#isMoving = isMoving;
    this.#prepare = prepare;
  }

  /** Called when a wait has timed out. Returns how much longer it may take, or 0. */
  next(): number {
    const isFirst = this.#totalMs === 0;
    if (this.#totalMs >= MAX_EXTENSION_MS) return 0;
    if (!this.#isMoving(isFirst ? RESPONSE_MS : HAND_OVER_PAUSE_MS)) return 0;
    this.#totalMs += RESPONSE_MS;
    if (isFirst) this.#prepare();
    return RESPONSE_MS;
  }
}

export function listOfItems(items: readonly string[]): string {
  const more = items.length > MAX_NAMED ? `, and ${items.length - MAX_NAMED} more` : "";
  return `${items.slice(0, MAX_NAMED).join(", ")}${more}`;
}

export function stillTransferringError(unconfirmed: readonly string[]): HearsayError {
  const message = `close() is still waiting for ${listOfItems(unconfirmed)}, and continues for up to a minute while the transfer makes progress. If the process is killed sooner, that data is lost. Allow a longer grace period, or set closeTimeoutMs to end the wait`;
  return new HearsayError("ERR_TIMEOUT", message, { received: unconfirmed });
}
