import { expect, test } from "vitest";
import { NEVER, Sfc32 } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { SpanningTree } from "./spanning-tree.ts";
import type { Route, TreeInput } from "./spanning-tree.ts";

/** One node, whose neighbours 1 to 3 the test plays. Neighbour 3 is in another zone. */
function scripted() {
  const tree = new SpanningTree("me");
  const state = { now: 1000, sent: new Map<number, Route>(), parents: [] as number[] };
  const handle = (input: TreeInput) =>
    tree.handle(input, state.now as Instant, {
      announce: (peer, route) => void state.sent.set(peer, route),
      parentChanged: (peer) => void state.parents.push(peer),
    });
  const peers = [1, 2, 3] as PeerId[];
  for (const peer of peers) handle({ type: "up", peer, isRemote: peer === 3 });
  return {
    tree,
    state,
    handle,
    route(peer: number, route: Partial<Route>) {
      const whole = { root: 0, hops: 1, crossings: 0, isParent: false, ...route };
      handle({ type: "route", peer: peer as PeerId, route: whole });
    },
    run(ms: number) {
      state.now += ms;
      handle({ type: "timeout" });
    },
    included: () => peers.filter((peer) => tree.includes(peer, state.now as Instant)),
  };
}

test("a node takes the shortest route to the lowest root, announces it once, and is then silent", () => {
  const { tree, state, route, run } = scripted();
  route(1, { hops: 4 });
  route(2, { hops: 2 });
  route(3, { root: 1, hops: 0 });
  run(10);
  expect([...state.sent.values()].map(({ isParent }) => isParent)).toEqual([false, true, false]);
  expect(state.sent.get(1)).toEqual({ root: 0, hops: 3, crossings: 0, isParent: false });
  state.sent.clear();
  route(1, { hops: 2 });
  run(10);
  expect([state.sent.size, state.parents, tree.deadline]).toEqual([0, [2], NEVER]);
});

test("a long route within the zone beats a short route through another zone", () => {
  const { state, route, run } = scripted();
  route(3, { hops: 0 });
  run(10);
  expect(state.sent.get(1)).toMatchObject({ hops: 1, crossings: 1 });
  route(1, { hops: 9 });
  run(10);
  expect(state.parents).toEqual([3, 1]);
});

test.for([{ isParent: true }, { hops: 32 }])("a neighbour with %j is no parent", (given) => {
  const { state, route, run } = scripted();
  route(1, given);
  run(10);
  expect(state.parents).toEqual([]);
});

test("the tree has the parent, the children, and every link that is in doubt", () => {
  const { route, run, included, handle } = scripted();
  route(1, {});
  route(2, { hops: 2 });
  run(500);
  // Neighbour 3 has announced nothing yet.
  expect(included()).toEqual([1, 3]);
  route(3, { root: 5 });
  run(500);
  expect(included()).toEqual([1, 3]);
  route(2, { hops: 3, isParent: true });
  route(3, { hops: 2 });
  run(499);
  expect(included()).toEqual([1, 2, 3]);
  run(1);
  expect(included()).toEqual([1, 2]);
  handle({ type: "down", peer: 1 as PeerId });
  run(500);
  expect(included()).toContain(3);
});

test.for([1, 2, 3])(
  "100 nodes span a random graph again after each loss of the root: %i",
  (seed) => {
    const rng = new Sfc32(seed);
    const ids = Array.from({ length: 100 }, (_, i) => i as PeerId);
    const trees = new Map(ids.map((id) => [id, new SpanningTree(`node-${id}`)]));
    const links = new Map(ids.map((id) => [id, new Set<PeerId>()]));
    const queue: [PeerId, TreeInput][] = [];
    let now = 0 as Instant;
    const hops = new Map<PeerId, number>();
    const deliver = (id: PeerId, input: TreeInput) =>
      trees.get(id)?.handle(input, now, {
        announce(peer, route) {
          hops.set(id, route.hops);
          queue.push([peer, { type: "route", peer: id, route }]);
        },
        parentChanged() {},
      });
    for (const a of ids) {
      for (const b of [(a + 1) % 100, rng.below(100), rng.below(100)] as PeerId[]) {
        if (a === b) continue;
        links.get(a)!.add(b);
        links.get(b)!.add(a);
      }
    }
    for (const [id, peers] of links) {
      for (const peer of peers) deliver(id, { type: "up", peer, isRemote: id % 3 !== peer % 3 });
    }
    for (let losses = 0; losses < 3; losses++) {
      for (const end = now + 2000; now < end; now = (now + 10) as Instant) {
        for (const [id, input] of queue.splice(0)) deliver(id, input);
        for (const id of trees.keys()) deliver(id, { type: "timeout" });
      }
      const used = (id: PeerId) =>
        [...links.get(id)!].filter((to) => trees.get(id)!.includes(to, now));
      const root = [...trees.keys()].find((id) => hops.get(id) === 0)!;
      const reached = new Set([root]);
      for (const id of reached) for (const peer of used(id)) reached.add(peer);
      const ends = [...trees.keys()].flatMap(used).length;
      expect([reached.size, ends, queue]).toEqual([trees.size, 2 * (trees.size - 1), []]);
      trees.delete(root);
      for (const peer of links.get(root)!) {
        links.get(peer)!.delete(root);
        deliver(peer, { type: "down", peer: root });
      }
    }
  },
);
