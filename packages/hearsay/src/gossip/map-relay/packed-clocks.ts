/**
 * The compact form of relayed clocks: about 7 bytes for a clock that agrees with the sender's time,
 * instead of 18. It loses no information.
 * @module
 */
import { wholeMs } from "../anti-entropy/index.ts";
import type { RelayedClock } from "../anti-entropy/index.ts";
import { CLOCK_ID_BYTES } from "./wire.ts";
import type { Clocks, PackedClocks } from "./wire.ts";

/** @param senderMs the sender's cluster time, which the same message carries */
export function packClocks(clocks: readonly RelayedClock[], senderMs: number): PackedClocks {
  const ids = new Uint8Array(clocks.length * CLOCK_ID_BYTES);
  for (const [i, { id }] of clocks.entries()) {
    ids.set([id >>> 24, id >>> 16, id >>> 8, id], i * CLOCK_ID_BYTES);
  }
  return {
    ids,
    agoMs: clocks.map(({ agoMs }) => agoMs),
    behindMs: clocks.map(({ wallMs, agoMs }) => senderMs - wallMs - agoMs),
  };
}

/** Returns the relayed clocks of either form. It skips a clock that lacks an entry in a column. */
export function relayedIn({ own, others, packed }: Clocks): readonly RelayedClock[] {
  if (packed === undefined) return others;
  const { ids = new Uint8Array(), behindMs } = packed;
  const view = new DataView(ids.buffer, ids.byteOffset);
  const count = Math.min(Math.floor(ids.length / CLOCK_ID_BYTES), behindMs.length);
  return packed.agoMs.slice(0, count).map((agoMs, i) => ({
    id: view.getUint32(i * CLOCK_ID_BYTES),
    wallMs: wholeMs(own.wallMs - agoMs - (behindMs[i] as number)),
    agoMs,
  }));
}
