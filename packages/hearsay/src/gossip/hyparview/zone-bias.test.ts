import { expect, test } from "vitest";
import { PeerTable } from "../../core/composition/index.ts";
import { NO_PEER, Sfc32 } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { View } from "../overlay/view.ts";
import { ZoneBias } from "./zone-bias.ts";

const addressOf = (i: number) => `10.0.0.1:${1000 + i}` as Address;

/** A node that has heard of peers in these zones. The first three are its passive view. */
function hearing(zones: number[]) {
  const peers = new PeerTable();
  const passive = new View(3, peers);
  const bias = new ZoneBias("a", { name: "self", peers, active: new View(5, peers), passive });
  const entries = zones.map((zone, i) => ({ name: `n${i}`, address: addressOf(i), zone }));
  for (const { name, address } of entries.slice(0, 3)) passive.add(peers.intern(name, address));
  bias.onMessage({ type: "shuffleReply", entries }, NO_PEER);
  return { bias, passive };
}

test("the passive view keeps the only peer of a zone", () => {
  const { bias, passive } = hearing([1, 2, 2]);
  const rng = new Sfc32(1);
  const evicted = Array.from({ length: 20 }, () => bias.evictedPassivePeer(rng));
  expect(new Set(evicted)).toEqual(new Set(passive.members.slice(1)));
});

test("a node forgets the oldest zones, except those of its views", () => {
  const { bias } = hearing(Array.from({ length: 1100 }, () => 7));
  expect([0, 3, 1099].map((i) => bias.zoneAt(addressOf(i)))).toEqual([7, undefined, 7]);
});
