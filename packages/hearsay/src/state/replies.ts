/**
 * Sends a reply in as many packets as it needs.
 * @module
 */
import type { Instant, PeerId, TenantEffects } from "../kernel/index.ts";
import type { StateConfig } from "./config.ts";
import { packDeltas } from "./delta-packing.ts";
import type { PeerLag } from "./delta-packing.ts";
import { STATE_ACK, STATE_ACK2, digestSize } from "./wire.ts";
import type { StateAck, StateAck2, StateDigest, OwnerDelta, StateMessage } from "./wire.ts";

/** Makes a message of deltas; the first also carries the other fields. */
export type ReplyMaker = (
  deltas: readonly OwnerDelta[],
  stream: boolean,
  isFirst: boolean,
) => StateAck | StateAck2;

/** Sends the pending data, within the budget; nothing if there is none. */
export function sendReplies(
  to: PeerId,
  lags: readonly PeerLag[],
  config: StateConfig,
  now: Instant,
  effects: TenantEffects<StateMessage>,
  make: ReplyMaker,
): void {
  const head = make([], false, true);
  const size = head.type === "ack" ? STATE_ACK.sizeOf(head) : STATE_ACK2.sizeOf(head);
  const isEmpty = head.wants.length === 0 && (head.type === "ack2" || head.ranges.length === 0);
  const { packets, stream } = packDeltas(lags, config, config.packetBytes - size, now);
  if (packets.length === 0 && (!isEmpty || stream)) packets.push([]);
  for (const [i, deltas] of packets.entries()) {
    // The first packet had no room for a delta, and there is nothing else in it.
    if (i === 0 && deltas.length === 0 && isEmpty && packets.length > 1) continue;
    const isLast = i === packets.length - 1;
    effects.send(to, make(deltas, stream && isLast, i === 0));
  }
}

/** As many digests as there is room for, and what room is left. */
export function fit(
  digests: readonly StateDigest[],
  room: number,
): { readonly fitting: StateDigest[]; readonly left: number } {
  const fitting: StateDigest[] = [];
  let left = room;
  for (const digest of digests) {
    const size = digestSize(digest);
    if (size > left) break;
    left -= size;
    fitting.push(digest);
  }
  return { fitting, left };
}
