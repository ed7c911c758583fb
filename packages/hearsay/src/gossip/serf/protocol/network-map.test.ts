import { expect, test } from "vitest";
import { PeerTable } from "../../../core/composition/index.ts";
import { parseAddress, restoreState, saveState, Sfc32 } from "../../../core/kernel/index.ts";
import type { NodeSignal, Rng } from "../../../core/kernel/index.ts";
import { encodeCoordinate, ORIGIN } from "./coordinate.ts";
import { NetworkMap } from "./network-map.ts";

const peers = new PeerTable();
const peerOf = (name: string) => peers.intern(name, parseAddress("10.0.0.1:1"));

/** A member that is `seconds` away from the origin has answered a probe. */
function probe(map: NetworkMap, name: string, seconds: number, rttMs: number, rng?: Rng): void {
  const payload = encodeCoordinate({ ...ORIGIN, vec: ORIGIN.vec.with(0, seconds) });
  const signal: NodeSignal = { type: "probed", peer: peerOf(name), payload, rttMs };
  map.handleSignal(signal, peers, rng ?? new Sfc32(1));
}

test("members are listed by their distance, and by name where that is the same", () => {
  const map = new NetworkMap("self");
  probe(map, "far", 0.2, 200);
  probe(map, "twin-2", 0.05, 50);
  probe(map, "twin-1", 0.05, 50);
  expect(map.distances().map(({ name }) => name)).toEqual(["twin-1", "twin-2", "far"]);
});

test("a member that is gone loses its coordinate, and its round-trip times no longer count", () => {
  const [returned, replaced] = [new NetworkMap("self"), new NetworkMap("self")];
  for (const map of [returned, replaced]) {
    probe(map, "b", 0.1, 900);
    map.handleSignal({ type: "peerDown", peer: peerOf("b"), reason: "left" }, peers, new Sfc32(1));
    expect(map.coordinateOf("b")).toBeUndefined();
  }
  probe(returned, "b", 0.1, 10);
  probe(replaced, "c", 0.1, 10);
  expect(returned.payload()).toEqual(replaced.payload());
});

test("a restored map moves like the original", () => {
  const [original, restored] = [new NetworkMap("self"), new NetworkMap("self")];
  for (const rttMs of [80, 300]) probe(original, "b", 0.1, rttMs);
  probe(original, "c", 0.3, 250);
  restoreState(restored, structuredClone(saveState(original)));
  for (const map of [original, restored]) probe(map, "b", 0.1, 20);
  expect(restored.payload()).toEqual(original.payload());
  expect(restored.distances()).toEqual(original.distances());
});

test("two nodes at one point move apart, even if the random direction has no length", () => {
  const map = new NetworkMap("self");
  const rng: Rng = { unit: () => 0.5, below: () => 0, fork: () => rng };
  probe(map, "b", 0, 100, rng);
  const [first, ...others] = map.coordinateOf("self")?.vec ?? [];
  expect(first).toBeGreaterThan(0.01);
  expect(Math.hypot(...others)).toBe(0);
});
