/**
 * Limits the rate of the directory's messages. While many members change their names, the messages
 * for one peer are batched into one frame.
 * @module
 */
import { later, LazyMap, NEVER, LazySet } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { DirectoryContext, DirectoryMessage } from "./wire.ts";

/**
 * A node sends at most 250 frames a second for the directory, after an initial burst of 50. This
 * limits the CPU time that the directory uses.
 */
const FRAME_MS = 4;
const BURST_MS = 200;

export class PacedPosts {
  deadline: Instant = NEVER;
  private readonly waiting = new LazyMap<PeerId, DirectoryMessage[]>();
  /** The peers whose session buffer is full. A later check repairs what they have missed. */
  readonly full: LazySet<PeerId> = new LazySet();
  private freeAt = -Infinity;

  /**
   * Queues a message. `peer` must be a member or the sender of the current input. Call `forget`
   * when the peer is gone.
   */
  add(peer: PeerId, message: DirectoryMessage, { now }: DirectoryContext): void {
    const waiting = this.waiting.get(peer);
    if (waiting === undefined) this.waiting.set(peer, [message]);
    else waiting.push(message);
    this.deadline = Math.max(now, this.freeAt) as Instant;
  }

  forget(peer: PeerId): void {
    this.waiting.delete(peer);
    this.full.delete(peer);
  }

  /** @param exists Returns whether a peer is still in the peer table. */
  timeout({ now, effects }: DirectoryContext, exists: (peer: PeerId) => boolean): void {
    if (now < this.deadline) return;
    this.deadline = NEVER;
    const since = Math.max(this.freeAt, now - BURST_MS) as Instant;
    this.freeAt = later(since, FRAME_MS * this.waiting.size);
    for (const [peer, messages] of this.waiting) {
      if (exists(peer)) for (const message of messages) effects.post(peer, message);
    }
    this.waiting.clear();
  }
}
