/**
 * Chooses the neighbour from which a new replica fetches its first copy. The replica asks one
 * neighbour at a time, and prefers neighbours in its own zone.
 * @see docs/protocols/map-relay.md#the-first-copy
 * @module
 */
import { earlier, later, NEVER, NO_PEER, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { ReplicaStatus } from "./wire.ts";

/** A neighbour with a ready replica. */
export interface Candidate {
  readonly peer: PeerId;
  readonly status: ReplicaStatus;
  readonly isRemote: boolean;
}

/**
 * How long a large map waits for a source in the same zone. A node that lacks neighbours in its
 * zone demands a local link in each round of `ZoneBias`, which lasts two seconds.
 */
const LOCAL_WAIT_MS = 2500;

export class CopySource {
  /** The neighbour that was asked last. */
  peer: PeerId = NO_PEER;
  private silentAt = 0 as Instant;
  private waitsUntil: Instant = NEVER;
  private readonly asked = new Set<PeerId>();

  /** Records that the transfer has made progress. */
  onProgress(now: Instant): void {
    this.silentAt = later(now, RESPONSE_MS);
  }

  /** Returns the neighbour to ask now, or `NO_PEER`. */
  next(candidates: readonly Candidate[], now: Instant): PeerId {
    const hasAskedAll = candidates.every(({ peer }) => this.asked.has(peer));
    if (hasAskedAll && now >= this.silentAt) this.asked.clear();
    const [best] = candidates
      .filter(({ peer }) => !this.asked.has(peer))
      .sort((a, b) => lackOf(a) - lackOf(b) || Number(a.isRemote) - Number(b.isRemote));
    if (best === undefined) return NO_PEER;
    const current = candidates.find(({ peer }) => peer === this.peer);
    if (now < this.silentAt && current && lackOf(current) <= lackOf(best)) return NO_PEER;
    this.waitsUntil = earlier(this.waitsUntil, later(now, LOCAL_WAIT_MS));
    if (best.isRemote && best.status.isLarge === true && now < this.waitsUntil) return NO_PEER;
    this.asked.add(best.peer);
    this.onProgress(now);
    return (this.peer = best.peer);
  }
}

/**
 * Ranks a candidate by how incomplete its replica is: 0 if complete, 1 if partial, and 2 if empty.
 * Completeness matters more than the zone.
 */
function lackOf({ status }: Candidate): number {
  return status.hasSource ? Number(status.isPartial) : 2;
}
