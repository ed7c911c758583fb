/**
 * Determines whether the bottleneck of a stream is this node's own uplink or the link of one
 * receiver. A detour helps only in the second case. In the first case, it adds a copy to the
 * bottleneck.
 * @module
 */
import { CONVERGENCE_MS, NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { PeerId } from "../../../core/kernel/index.ts";
import { feedOf } from "./eager-push.ts";
import { SEND_QUEUE_BYTES } from "./send-queues.ts";
import { batchAt } from "./stream.ts";
import type { TopicStream } from "./stream.ts";
import type { PubSubContext } from "./wire.ts";

/**
 * Whether a stream is slow on every edge. A single slow edge does not locate the bottleneck, so it
 * counts only for a stream that waits for its slowest subscriber anyway.
 */
export function isOwnLineSlow({ feeds, isPaced }: TopicStream, context: PubSubContext): boolean {
  if (feeds.length === 1 && !isPaced) return false;
  const { now, effects } = context;
  const silences = feeds.map(({ peer }) => {
    // The window lags: it shrinks only with the next acknowledgement.
    const isSlow = hasSmallWindow(peer, context) || (feeds.length > 1 && isStarved(peer, context));
    return isSlow ? (effects.silentSince?.(peer) ?? NEVER) : -Infinity;
  });
  // Progress on one edge is enough, because a saturated line stalls some sessions at a time.
  return (
    silences.some((since) => since !== NEVER && since > now) &&
    silences.every((since) => now - since < CONVERGENCE_MS)
  );
}

/** Returns whether a peer receives a stream more slowly than the other receivers do. */
export function lagsBehind(stream: TopicStream, peer: PeerId, context: PubSubContext): boolean {
  const feed = feedOf(stream, peer);
  if (feed === undefined || isOwnLineSlow(stream, context)) return false;
  const { head, floor, feeds } = stream;
  if (head === floor) return false;
  const { now } = context;
  if (isCrawling(peer, context)) return now - batchAt(stream, head).cameAt < CONVERGENCE_MS;
  if (feed.next > head || feeds.every(({ next }) => next <= head)) return false;
  return feed.next <= floor || now - batchAt(stream, feed.next).cameAt > RESPONSE_MS;
}

/** Returns whether bulk data is making progress towards a peer in a small window. */
function isCrawling(peer: PeerId, context: PubSubContext): boolean {
  const since = context.effects.silentSince?.(peer) ?? NEVER;
  return since !== NEVER && since > context.now && hasSmallWindow(peer, context);
}

/** Returns whether a peer owes an acknowledgement, and has sent nothing for a round trip. */
function isStarved(peer: PeerId, { now, effects }: PubSubContext): boolean {
  if ((effects.silentSince?.(peer) ?? NEVER) === NEVER) return false;
  return now - (effects.receivedAt?.(peer) ?? now) > ROUND_TRIP_MS;
}

function hasSmallWindow(peer: PeerId, { effects }: PubSubContext): boolean {
  return (effects.fullBytes?.(peer) ?? SEND_QUEUE_BYTES) < SEND_QUEUE_BYTES;
}
