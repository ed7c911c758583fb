/**
 * The latest messages that some servers were not sent, because they had announced none of their rooms.
 *
 * An announcement may have been under way. So the messages are kept for a while, in two generations: a new one ends the oldest.
 * @module
 */

/**
 * A generation of withheld events of socket.io has so many bytes. A server keeps two. More would
 * cost memory, and less would lose events sooner.
 */
const MAX_WITHHELD_BYTES: number = 8 << 20;
/** A generation lasts so long, if it does not fill up. Far longer than an announcement takes. */
const GENERATION_MS = 10_000;
/** Estimates of the memory of a message for each of its rooms, and for each receiver. */
const ENTRY_BYTES = 256;
const RECEIVER_BYTES = 8;

export interface Withheld {
  readonly number: number;
  readonly atMs: number;
  readonly frame: Buffer;
  /** The servers that have got it. */
  readonly receivers: string[];
}

/** What a server has missed of the rooms that it announces. */
export interface Missed {
  /** In their order. */
  readonly messages: readonly Withheld[];
  /** The age of the latest message that is no longer kept, of any room. */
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

  /** A server that was gone gets none of these: later messages may have reached it already. */
  giveUp(server: string): void {
    for (const { byRoom } of [this.#older, this.#newer]) {
      for (const { receivers } of [...byRoom.values()].flat()) {
        if (!receivers.includes(server)) receivers.push(server);
      }
    }
  }

  /** From now on the server counts as a receiver of these messages, so it gets none twice. */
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
