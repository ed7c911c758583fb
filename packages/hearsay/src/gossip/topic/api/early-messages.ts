/**
 * Holds the messages that reach a topic before its first subscriber, such as its history.
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import type { After } from "../../../runtime/schemas/validation-queue.ts";

/**
 * How long a topic holds messages for its first subscriber, in ms since the topic was opened. A
 * later subscriber gets only new messages.
 */
export const MAX_EARLY_MS = 30_000;
/**
 * The total size in bytes of the messages that all topics of a node hold for their first
 * subscribers. Each message counts as 256 bytes plus its payload. Further messages are dropped, and
 * reported to the subscriber as missed.
 */
export const MAX_EARLY_BYTES: number = 32 << 20;

const ENTRY_BYTES = 256;

/** The node, which is the same object for all of its topics. */
interface Owner {
  readonly clock: { now(): Instant };
  readonly after: After;
}

/** The bytes that the topics of each node hold. */
const USAGE = /* @__PURE__ */ new WeakMap<Owner, number>();

/** A held message, or a held report of lost messages. */
interface Entry<Topic> {
  readonly origin: string;
  readonly count: number;
  readonly isHistory: boolean;
  readonly deliver: (to: Topic, payload: Uint8Array) => void;
}

export class EarlyMessages<Topic> {
  /** The number of dropped messages, by publisher. */
  readonly dropped: Map<string, number> = new Map();
  readonly #owner: Owner;
  readonly #openedAt: Instant;
  #held: [Entry<Topic>, Uint8Array][] = [];
  /** The number of held messages that another subscriber on this node has had. */
  #read = 0;
  #bytes = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(owner: Owner) {
    this.#owner = owner;
    this.#openedAt = owner.clock.now();
  }

  get remainingMs(): number {
    return this.#openedAt + MAX_EARLY_MS - this.#owner.clock.now();
  }

  hold(entry: Entry<Topic>, payload: Uint8Array = new Uint8Array()): void {
    const { remainingMs } = this;
    if (remainingMs < 0) return entry.isHistory ? this.#drop(entry) : undefined;
    const bytes = ENTRY_BYTES + payload.length;
    if ((USAGE.get(this.#owner) ?? 0) + bytes > MAX_EARLY_BYTES) return this.#drop(entry);
    this.#charge(bytes);
    // Copy the payload, because it is a view of a buffer that is larger or will be reused.
    this.#held.push([entry, new Uint8Array(payload)]);
    this.#cancelTimer ??= this.#owner.after(remainingMs + 1, () => {
      for (const [expired] of this.take()) if (expired.isHistory) this.#drop(expired);
    });
  }

  markRead(): void {
    this.#read = this.#held.length;
  }

  /** Returns the messages that were held after the last `markRead`. */
  unread(): [Entry<Topic>, Uint8Array][] {
    return this.#held.slice(this.#read);
  }

  /** Removes and returns the held messages, in the order of their arrival. */
  take(): [Entry<Topic>, Uint8Array][] {
    const held = this.#held;
    this.#held = [];
    this.#read = 0;
    this.#charge(-this.#bytes);
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    return held;
  }

  #drop({ origin, count }: Entry<Topic>): void {
    this.dropped.set(origin, (this.dropped.get(origin) ?? 0) + count);
  }

  #charge(bytes: number): void {
    this.#bytes += bytes;
    USAGE.set(this.#owner, (USAGE.get(this.#owner) ?? 0) + bytes);
  }
}
