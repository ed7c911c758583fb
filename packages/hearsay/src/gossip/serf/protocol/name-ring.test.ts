import { describe, expect, test } from "vitest";
import { PeerTable } from "../../../core/composition/index.ts";
import { channelBit, parseAddress, Sfc32 } from "../../../core/kernel/index.ts";
import type { PeerId } from "../../../core/kernel/index.ts";
import { SERF_MULTICAST } from "./multicast-wire.ts";
import { NameRing } from "./name-ring.ts";

interface Cluster {
  readonly names: readonly string[];
  /** Those that do not read multicasts. */
  readonly plain?: ReadonlySet<string>;
  readonly suspects?: ReadonlySet<string>;
}

/** The tree as member `self` sees it. */
function treeOf(self: string, { names, plain, suspects }: Cluster) {
  const peers = new PeerTable();
  const others = names.filter((name) => name !== self);
  const ids = others.map((name) => {
    const peer = peers.intern(name, parseAddress(`10.0.0.1:${1 + names.indexOf(name)}`));
    if (plain?.has(name) !== true) peers.setChannels(peer, channelBit(SERF_MULTICAST));
    return peer;
  });
  const sample = (count: number): PeerId[] => ids.slice(0, count);
  const stateOf = (name: string) => (suspects?.has(name) === true ? "suspect" : "alive");
  const members = {
    stateOf,
    live: () => [],
    self: expect.unreachable,
    describe: () => undefined,
  };
  const sampler = { size: ids.length, sample };
  return { tree: new NameRing({ name: self, peers, sampler, members }), peers };
}

type View = ReturnType<typeof treeOf>;

/** Sends a message from `root` along the tree: how often each member gets it, and over how many hops at most. */
function spread(cluster: Cluster, root: string, rng: Sfc32, views = new Map<string, View>()) {
  const copies = new Map(cluster.names.map((name) => [name, 0]));
  let hops = 0;
  const pass = (self: string, until: string, hop: number): void => {
    hops = Math.max(hops, hop);
    const known = views.get(self) ?? treeOf(self, cluster);
    views.set(self, known);
    const { tree, peers } = known;
    for (const receiver of tree.receivers(until, rng)) {
      const name = peers.nameOf(receiver.peer);
      copies.set(name, (copies.get(name) ?? 0) + 1);
      if (!receiver.isPlain) pass(name, receiver.until, hop + 1);
    }
  };
  pass(root, root, 0);
  return { copies, hops };
}

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `node-${i}`);

describe("a message reaches every other member once", () => {
  test.each([1, 2, 3, 12, 13, 14, 50, 157])("of %i", (count) => {
    const rng = new Sfc32(count);
    const names = namesOf(count);
    const views = new Map<string, View>();
    for (let trial = 0; trial < 5; trial++) {
      const root = names[rng.below(count)] as string;
      const { copies, hops } = spread({ names }, root, rng, views);
      for (const [name, times] of copies)
        expect([name, times]).toEqual([name, name === root ? 0 : 1]);
      expect(hops).toBeLessThanOrEqual(count <= 13 ? 1 : 3);
    }
  });

  test("also if some do not pass it on, or may be gone", () => {
    const rng = new Sfc32(1);
    const names = namesOf(60);
    const some = (share: number) => new Set(names.filter(() => rng.unit() < share));
    for (let trial = 0; trial < 10; trial++) {
      const cluster = { names, plain: some(0.4), suspects: some(0.2) };
      const { copies } = spread(cluster, "node-7", rng);
      expect([...copies.values()].filter((times) => times !== 1)).toEqual([0]);
    }
  });
});

test("in one round, no two members compare with the same one", () => {
  const names = namesOf(40);
  for (let round = 1; round <= 6; round++) {
    const partners = names.map((name) => {
      const { tree, peers } = treeOf(name, { names });
      return peers.nameOf(tree.partner(round) as PeerId);
    });
    expect(new Set(partners).size).toBe(40);
  }
});

test("a node alone has nobody to send to or to compare with", () => {
  const { tree } = treeOf("a", { names: ["a"] });
  expect(tree.receivers("a", new Sfc32(1))).toEqual([]);
  expect(tree.partner(1)).toBeUndefined();
});
