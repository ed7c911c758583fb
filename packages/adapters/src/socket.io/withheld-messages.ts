/**
 * The recent messages that were not sent to some servers, because those servers had announced none
 * of the messages' rooms.
 *
 * An announcement may have been in flight, so the messages are kept for a while. They are kept in
 * two generations, and starting a new generation discards the oldest.
 * @module
 */

/**
 * The bytes in one generation of withheld socket.io events. A server keeps two generations, and
 * discards the older one when the newer one is full. A higher limit would cost memory, and a lower
 * limit would lose events sooner.
 */
const MAX_WITHHELD_BYTES: number = 8 << 20;
/**
 * How long a generation lasts unless it fills up. The time is far longer than an announcement takes
 * to arrive.
 */
const GENERATION_MS = 10_000;
/** The estimated memory overhead of a message for each of its rooms, and for each receiver. */
const ENTRY_BYTES = 256;
const RECEIVER_BYTES = 8;

export interface Withheld {
  readonly number: number;
  readonly atMs: number;
  readonly frame: Buffer;
  /** The servers to which the message has been sent. */
  readonly receivers: string[];
}

/** The messages that a server has missed in the rooms that it announces. */
export interface Missed {
  /** The messages, in the order in which they were emitted. */
  readonly messages: readonly Withheld[];
  /** The age of the latest discarded message in any room. */
  readonly forgottenMs: number | undefined;
}

class Generation {
  readonly byRoom: Map<number, Withheld[]> = new Map();
  bytes = 0;
  firstMs: number | undefined;
  lastMs: number | undefined;
}

export class WithheldMessages {
  #older = new Generation();
  #newer = new Generation();
  #forgottenAtMs: number | undefined;

  hasRecent(nowMs: number): boolean {
    return nowMs - (this.#newer.lastMs ?? -Infinity) < GENERATION_MS;
  }

  keep(keys: readonly number[], message: Withheld): void {
    const { atMs, frame, receivers } = message;
    const { bytes, firstMs = atMs } = this.#newer;
    if (bytes >= MAX_WITHHELD_BYTES || atMs - firstMs >= GENERATION_MS) {
      this.#forgottenAtMs = this.#older.lastMs;
      this.#older = this.#newer;
      this.#newer = new Generation();
    }
    const newer = this.#newer;
    newer.firstMs ??= atMs;
    newer.lastMs = atMs;
    newer.bytes += frame.length + ENTRY_BYTES * keys.length + RECEIVER_BYTES * receivers.length;
    for (const key of keys) {
      const messages = newer.byRoom.get(key);
      if (messages === undefined) newer.byRoom.set(key, [message]);
      else messages.push(message);
    }
  }

  /**
   * Ensures that a lost server is sent none of the withheld messages, because later messages may
   * already have reached it.
   */
  giveUp(server: string): void {
    for (const { byRoom } of [this.#older, this.#newer]) {
      for (const { receivers } of [...byRoom.values()].flat()) {
        if (!receivers.includes(server)) receivers.push(server);
      }
    }
  }

  /**
   * Returns the withheld messages for these rooms, and records the server as their receiver, so
   * that it gets no message twice.
   */
  takeFor(server: string, keys: readonly number[], nowMs: number): Missed {
    const messages: Withheld[] = [];
    for (const { byRoom } of [this.#older, this.#newer]) {
      for (const message of keys.flatMap((key) => byRoom.get(key) ?? [])) {
        if (message.receivers.includes(server)) continue;
        message.receivers.push(server);
        messages.push(message);
      }
    }
    const forgotten = this.#forgottenAtMs;
    return {
      messages: messages.sort((a, b) => a.number - b.number),
      forgottenMs: forgotten === undefined ? undefined : nowMs - forgotten,
    };
  }
}
