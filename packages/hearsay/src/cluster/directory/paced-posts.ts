/**
 * Rate limit for the directory's messages. While many members change names, the messages for one
 * peer share a frame.
 * @module
 */
import { later, LazyMap, NEVER, LazySet } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { DirectoryContext, DirectoryMessage } from "./wire.ts";

/**
 * A node sends at most 250 frames a second for the directory, after a first burst of 50. A cap on
 * the CPU time for the directory.
 */
const FRAME_MS = 4;
const BURST_MS = 200;

export class PacedPosts {
  deadline: Instant = NEVER;
  private readonly waiting = new LazyMap<PeerId, DirectoryMessage[]>();
  /** Peers that do not read. They get what they have missed by a later check. */
  readonly full: Set<PeerId> = new LazySet();
  private freeAt = -Infinity;

  /** `peer` is a member, or the sender of the input at hand: `forget` it when it is gone. */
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

  /** @param exists whether the row of a peer is still there */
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
