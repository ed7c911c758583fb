/**
 * Peers that have not defined an aggregate. A node remembers them, and rarely asks them again.
 *
 *     a ── exchange ──▶ b      b has not defined it
 *       ◀── absent ───         a asks others, and b again after some epochs
 *
 * @module
 */
import { NO_PEER } from "../../../core/kernel/index.ts";
import type { PeerId, PeerSampler, Rng } from "../../../core/kernel/index.ts";

/**
 * Remembered peers that do not take part in an aggregate. Beyond the limit, the peer contacted
 * least recently is contacted again. The limit bounds memory, and is above the size of most
 * clusters.
 */
const MAX_ABSENT_PEERS = 4096;
/** Size of the first sample. If most peers take part, it nearly always has one of them. */
const FIRST_SAMPLE = 8;
/**
 * In each epoch, one in so many absent peers is asked again. Few wasted cycles, and a late
 * participant is found within some epochs.
 */
const RETRY_ONE_IN = 10;

export function remember(absent: Set<PeerId>, peer: PeerId): void {
  absent.add(peer);
  if (absent.size > MAX_ABSENT_PEERS) forget(absent, 1);
}

/**
 * Call it once in each epoch. It forgets the oldest entries, because those peers may take part by
 * now.
 */
export function forgetSome(absent: Set<PeerId>): void {
  forget(absent, Math.ceil(absent.size / RETRY_ONE_IN));
}

/** A random peer that is not known to be absent; `undefined` if all are. */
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
