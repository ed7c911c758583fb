/**
 * Passes on the messages of one server in their order, also those that it had withheld and sends late.
 *
 * A gap in the numbers is a message that went to other servers only. It may be for a room that is new here. So the message behind
 * the gap waits until the sender has confirmed the rooms that this server had when the message came.
 * @module
 */
import type { Frame } from "./frames.ts";

/**
 * Bytes of one socket.io server that wait for it to confirm a new room. Beyond that they are
 * delivered, with a `trouble`.
 */
const MAX_HELD_BYTES: number = 64 << 20;
/** Memory of a message beside its bytes. An estimate. */
const ENTRY_BYTES = 128;

export interface InboxDependencies {
  /** The version of this server's rooms. */
  version(): number;
  /** Returns whether the message has made a client join a room. */
  deliver(frame: Frame): boolean;
  /** Withheld messages may come too late for their place. */
  overflowed(): void;
}

interface Held {
  readonly frame: Frame;
  /** The version of the rooms at its arrival. */
  readonly version: number;
}

export class Inbox {
  readonly #dependencies: InboxDependencies;
  /** By number. */
  #held: Held[] = [];
  #bytes = 0;
  #delivered = 0;
  #confirmed = 0;
  /** The version after the latest join that this sender has caused. Its next message may be for that room. */
  #caused = 0;

  constructor(dependencies: InboxDependencies) {
    this.#dependencies = dependencies;
  }

  /** Whether the sender has sent all that it had withheld for the rooms of this server. */
  get isConfirmed(): boolean {
    return this.#confirmed >= this.#dependencies.version();
  }

  add(frame: Frame): void {
    // A later message came before the room had a client, so this one was emitted before, too.
    if (frame.number <= this.#delivered) return;
    const at = this.#held.findLastIndex((held) => held.frame.number < frame.number) + 1;
    this.#held.splice(at, 0, { frame, version: this.#dependencies.version() });
    this.#bytes += ENTRY_BYTES + frame.message.length;
    if (this.#bytes <= MAX_HELD_BYTES) return this.#deliver(false);
    this.#dependencies.overflowed();
    this.#deliver(true);
  }

  /** The sender knows the rooms of this version, and has sent what it had withheld for them. */
  confirm(version: number): void {
    this.#confirmed = version;
    this.#deliver(false);
  }

  /** The sender is gone: delivers all that waits. */
  release(): void {
    this.#confirmed = Infinity;
    this.#deliver(true);
  }

  #deliver(isForced: boolean): void {
    const held = this.#held;
    // What a listener sends may end the sender's channel, which calls `release`.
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
