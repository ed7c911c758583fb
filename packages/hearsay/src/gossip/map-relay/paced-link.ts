/**
 * Sends the writes and comparison messages for one neighbour as fast as its link drains. The
 * backlog is queued here instead of on the link, so that maps neither delay nor displace the
 * messages of topics.
 * @module
 */
import { Fifo } from "../../core/kernel/index.ts";
import type { PeerId } from "../../core/kernel/index.ts";
import { sizeOfMessage } from "../anti-entropy/index.ts";
import type { AntiEntropyMessage } from "../anti-entropy/index.ts";
import type { RelayContext } from "./context.ts";

/** The window is a quarter of the link backlog at which publishers have to wait. */
const WINDOW_BYTES = 64 << 10;
/**
 * The maximum size, in bytes, of maps that a gossip node queues for one neighbour. Further messages
 * are dropped (`peerFull`), and a later comparison transfers their writes.
 */
const MAX_NEIGHBOUR_QUEUE_BYTES = 4 << 20;

export class PacedLink {
  readonly #peer: PeerId;
  private readonly queue = new Fifo<readonly [message: AntiEntropyMessage, bytes: number]>();
  private queuedBytes = 0;
  /** The number of bytes sent since the link was last known to be empty. */
  private sentBytes = 0;

  constructor(peer: PeerId) {
    this.#peer = peer;
  }

  send(message: AntiEntropyMessage, context: RelayContext): void {
    if (this.queuedBytes >= MAX_NEIGHBOUR_QUEUE_BYTES) return context.effects.drop("peerFull");
    const bytes = sizeOfMessage(message);
    this.queue.push([message, bytes]);
    this.queuedBytes += bytes;
    this.#fillWindow(context);
  }

  onFree(context: RelayContext): void {
    this.sentBytes = 0;
    this.#fillWindow(context);
  }

  #fillWindow({ effects }: RelayContext): void {
    for (let next; this.sentBytes < WINDOW_BYTES && (next = this.queue.shift());) {
      const [message, bytes] = next;
      this.queuedBytes -= bytes;
      this.sentBytes += bytes;
      effects.sendLinked(this.#peer, message);
      if (this.sentBytes >= WINDOW_BYTES) effects.awaitLink(this.#peer);
    }
  }
}
