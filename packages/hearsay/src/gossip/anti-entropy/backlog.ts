/**
 * Distinguishes a member that is working through a backlog of requests from a silent member. With
 * thousands of stores, a request waits for seconds behind the requests for other stores. Repeating
 * the request, or sending it to further members, would only lengthen the queues.
 * @module
 */
import { LazyMap, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";

/** With at most this many stores in flight, no request waits long for the others. */
const FEW_STORES = 64;
/** A busy member is silent after this time. A new process needs over a second for its first stores. */
const SILENT_MS = 2 * RESPONSE_MS;

export class Backlog {
  /** The time of each member's latest answer, oldest first. */
  private readonly answeredAt = new LazyMap<PeerId, Instant>();
  private latestAt = -Infinity;
  private startedAt = -Infinity;

  /** Called when the first store is in flight, to start measuring the silence. */
  start(now: Instant): void {
    this.startedAt = this.latestAt = now;
  }

  /** Records an answer that has advanced one of the stores in flight. */
  onAnswer(peer: PeerId, now: Instant): void {
    this.answeredAt.delete(peer);
    for (const [other, at] of this.answeredAt) {
      if (now - at < SILENT_MS) break;
      this.answeredAt.delete(other);
    }
    this.answeredAt.set(peer, now);
    this.latestAt = now;
  }

  /** Whether many stores are in flight, and some member answers. */
  isMoving(storesInFlight: number, now: Instant): boolean {
    return storesInFlight > FEW_STORES && now - this.latestAt < SILENT_MS;
  }

  /** Whether a request to this member probably waits behind the requests for other stores. */
  isQueuedAt(peer: PeerId, storesInFlight: number, now: Instant): boolean {
    const at = Math.max(this.answeredAt.get(peer) ?? -Infinity, this.startedAt);
    return storesInFlight > FEW_STORES && now - at < SILENT_MS;
  }
}
