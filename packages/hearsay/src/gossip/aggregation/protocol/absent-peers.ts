/**
 * Tracks the peers that have not defined an aggregate, so that a node rarely contacts them again.
 *
 *     a ── exchange ──▶ b      b has not defined the aggregate
 *       ◀── absent ───         a contacts other peers, and retries b after some epochs
 *
 * @module
 */
import { NO_PEER } from "../../../core/kernel/index.ts";
import type { PeerId, PeerSampler, Rng } from "../../../core/kernel/index.ts";

/**
 * The maximum number of remembered peers that do not take part in an aggregate. Beyond the limit,
 * the peer contacted least recently is contacted again. The limit bounds memory, and is above the
 * size of most clusters.
 */
const MAX_ABSENT_PEERS = 4096;
/**
 * The size of the first sample of peers. If most peers take part in the aggregate, the sample
 * nearly always contains a participant.
 */
const FIRST_SAMPLE = 8;
/**
 * In each epoch, one in this many absent peers is retried. This wastes few cycles, and still finds
 * a peer that joins the aggregate late within some epochs.
 */
const RETRY_ONE_IN = 10;

export function remember(absent: Set<PeerId>, peer: PeerId): void {
  absent.add(peer);
  if (absent.size > MAX_ABSENT_PEERS) forget(absent, 1);
}

/**
 * Forgets the oldest entries, because those peers may have joined the aggregate since. Call it once
 * per epoch.
 */
export function forgetSome(absent: Set<PeerId>): void {
  forget(absent, Math.ceil(absent.size / RETRY_ONE_IN));
}

/** Returns a random peer that is not known to be absent, or `undefined` if all peers are absent. */
export function presentPartner(
  absent: ReadonlySet<PeerId>,
  sampler: PeerSampler,
  rng: Rng,
): PeerId | undefined {
  const draw = (count: number): PeerId | undefined => {
    return sampler.sample(count, NO_PEER, rng).find((peer) => !absent.has(peer));
  };
  return draw(FIRST_SAMPLE) ?? (sampler.size > FIRST_SAMPLE ? draw(sampler.size) : undefined);
}

function forget(absent: Set<PeerId>, count: number): void {
  let left = count;
  for (const peer of absent) {
    if (left-- <= 0) return;
    absent.delete(peer);
  }
}
