/**
 * Delivers the messages of one server in order, including those that the server withheld and sends
 * late.
 *
 * A gap in the sequence numbers is a message that was sent only to other servers. That message may
 * be for a room that this server has just joined. The message after the gap therefore waits until
 * the sender has confirmed the rooms that this server had when the message arrived.
 * @module
 */
import type { Frame } from "./frames.ts";

/**
 * The bytes of messages from one socket.io server that are held back until that server confirms a
 * new room. Beyond the limit, the messages are delivered and a `trouble` event is emitted.
 */
const MAX_HELD_BYTES: number = 64 << 20;
/** The estimated memory overhead of a message, in addition to its bytes. */
const ENTRY_BYTES = 128;

export interface InboxDependencies {
  /** Returns the version of this server's room list. */
  version(): number;
  /** Delivers a message, and returns whether it made a client join a room. */
  deliver(frame: Frame): boolean;
  /**
   * Called when the inbox overflows, after which withheld messages may arrive too late to be
   * delivered in order.
   */
  overflowed(): void;
}

interface Held {
  readonly frame: Frame;
  /** The version of the room list when the frame arrived. */
  readonly version: number;
}

export class Inbox {
  readonly #dependencies: InboxDependencies;
  /** The held frames, sorted by sequence number. */
  #held: Held[] = [];
  #bytes = 0;
  #delivered = 0;
  #confirmed = 0;
  /**
   * The version of the room list after the latest join that this sender caused. The sender's next
   * message may be for that room.
   */
  #caused = 0;

  constructor(dependencies: InboxDependencies) {
    this.#dependencies = dependencies;
  }

  /** Whether the sender has sent all messages that it had withheld for the rooms of this server. */
  get isConfirmed(): boolean {
    return this.#confirmed >= this.#dependencies.version();
  }

  add(frame: Frame): void {
    // Drop the message: a later message arrived before the room had a client, so this message was
    // also emitted before the client joined.
    if (frame.number <= this.#delivered) return;
    const at = this.#held.findLastIndex((held) => held.frame.number < frame.number) + 1;
    this.#held.splice(at, 0, { frame, version: this.#dependencies.version() });
    this.#bytes += ENTRY_BYTES + frame.message.length;
    if (this.#bytes <= MAX_HELD_BYTES) return this.#deliver(false);
    this.#dependencies.overflowed();
    this.#deliver(true);
  }

  /**
   * Records that the sender knows this version of the room list, and has sent the messages that it
   * had withheld for those rooms.
   */
  confirm(version: number): void {
    this.#confirmed = version;
    this.#deliver(false);
  }

  /** Delivers all held messages, because the sender is lost. */
  release(): void {
    this.#confirmed = Infinity;
    this.#deliver(true);
  }

  #deliver(isForced: boolean): void {
    const held = this.#held;
    // Clear the list first, because a message that a listener sends may end the sender's channel,
    // which calls `release` reentrantly.
    this.#held = [];
    let count = 0;
    for (const { frame, version } of held) {
      const isNext = frame.number === this.#delivered + 1;
      if (!isForced && !isNext && this.#confirmed < Math.max(version, this.#caused)) break;
      count++;
      this.#delivered = frame.number;
      this.#bytes -= ENTRY_BYTES + frame.message.length;
      if (this.#dependencies.deliver(frame)) this.#caused = this.#dependencies.version();
    }
    this.#held = count === 0 ? held : held.slice(count);
  }
}
