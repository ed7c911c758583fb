import { expect, test } from "vitest";
import { PeerTable } from "../composition/index.ts";
import { parseAddress } from "./address.ts";
import { NO_PEER } from "./ids.ts";
import type { PeerId } from "./ids.ts";
import { PeerSet } from "./peer-set.ts";
import { Sfc32 } from "./random.ts";

const at = (port: number) => parseAddress(`10.0.0.1:${port}`);

test("it has the contents and the order of a Set (seed 1)", () => {
  const [peers, rng] = [new PeerTable(), new Sfc32(1)];
  const all = Array.from({ length: 100 }, (_, i) => peers.intern(`n${i}`, at(i + 1)));
  const [set, model] = [new PeerSet(peers), new Set<PeerId>()];
  const toggle = (peer: PeerId): boolean => set.delete(peer) || (set.add(peer), false);
  for (let step = 0; step < 500; step++) {
    const peer = all[rng.below(all.length)] as PeerId;
    expect(toggle(peer)).toBe(model.delete(peer) || (model.add(peer), false));
  }
  for (const peer of model) set.add(peer);
  expect(set.all).toEqual([...model]);
  expect(all.filter((peer) => set.has(peer))).toEqual(all.filter((peer) => model.has(peer)));
});

test("a freed peer is not mistaken for the next peer in its slot", () => {
  const peers = new PeerTable();
  const freed = peers.intern("a", at(1));
  peers.release(freed);
  peers.sweep();
  const set = new PeerSet(peers);
  const next = peers.intern("b", at(2));
  set.add(next);
  expect(peers.slotOf(next)).toBe(peers.slotOf(freed));
  expect([set.has(freed), set.delete(freed), set.has(NO_PEER)]).toEqual([false, false, false]);
  expect(set.has(next)).toBe(true);
});

test("of the peers with one name, it finds the member, and a replacement keeps the position", () => {
  const peers = new PeerTable();
  const [old, other] = [peers.intern("a", at(1)), peers.intern("b", at(2))];
  const moved = peers.intern("a", at(3));
  const set = new PeerSet(peers);
  set.add(old);
  set.add(other);
  expect([set.named("a"), set.named("c")]).toEqual([old, undefined]);
  set.add(moved, old);
  expect([set.named("a"), set.has(old), set.all]).toEqual([moved, false, [moved, other]]);
});
