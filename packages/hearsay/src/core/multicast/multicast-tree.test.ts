import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { PeerId } from "../kernel/index.ts";
import { EVERY_ZONE, MAX_DIRECT, MulticastTree, ringPlaceOf, WHOLE_RING } from "./index.ts";

function world(zones: readonly number[], isDegraded = (_peer: number, _at: number) => false) {
  const all = zones.map((_, i) => i as PeerId);
  const places = all.map((peer) => ringPlaceOf(`node-${peer}`));
  const trees = all.map((self) => {
    return new MulticastTree(
      all.filter((peer) => peer !== self),
      {
        zone: `${zones[self]}`,
        zoneOf: (peer) => `${zones[peer]}`,
        isDegraded: (peer) => isDegraded(peer, self),
        distanceTo: (peer) => (places[peer]! - places[self]! + WHOLE_RING) % WHOLE_RING,
      },
    );
  });
  /** Every copy of one message of member 0, as [sender, receiver]. `silent` passes nothing on. */
  const copies = (silent = -1, at = 0, reach = EVERY_ZONE): [number, number][] => {
    return trees[at]!.branches(reach).flatMap((first) => {
      const branch = first.peer === silent ? trees[at]!.substitute(first) : first;
      if (branch === undefined) return [];
      return copies(silent, branch.peer, branch.reach).concat([[at, branch.peer]]);
    });
  };
  return { all, trees, copies };
}

const zones = fc.array(fc.nat(2), { minLength: 2, maxLength: 80, size: "max" });

test("each member gets one copy, also beside a silent one, and each other zone is entered once", async () => {
  await fc.assert(
    fc.property(zones, fc.nat(80), (zoneOf, silent) => {
      const { all, copies } = world(zoneOf);
      const sent = copies(silent);
      const others = all.filter((peer) => peer !== 0 && peer !== silent);
      expect(sent.map(([, to]) => to).toSorted((a, b) => a - b)).toEqual(others);
      const entered = sent.filter(([from, to]) => zoneOf[from] !== zoneOf[to]);
      const otherZones = new Set(others.map((peer) => zoneOf[peer]));
      otherZones.delete(zoneOf[0]);
      expect(entered).toHaveLength(otherZones.size);
    }),
    { numRuns: 40 },
  );
});

test("degraded members relay nothing, and each member gets one copy even if the views differ", async () => {
  await fc.assert(
    fc.property(zones, fc.integer({ min: 1, max: 4 }), (zoneOf, step) => {
      const agreed = world(zoneOf, (peer) => peer % step === 0);
      expect(agreed.copies().filter(([from]) => from !== 0 && from % step === 0)).toEqual([]);
      for (const { all, copies } of [
        agreed,
        world(zoneOf, (peer, at) => (peer + at) % step === 0),
      ]) {
        const receivers = copies().map(([, to]) => to);
        expect(receivers.toSorted((a, b) => a - b)).toEqual(all.slice(1));
      }
    }),
    { numRuns: 40, seed: 1 },
  );
});

test("a few members get it directly, and among 500 a node has about log n receivers", () => {
  const few = world(Array.from({ length: MAX_DIRECT + 1 }, () => 0));
  expect(few.copies().filter(([from]) => from !== 0)).toEqual([]);
  const many = world(Array.from({ length: 500 }, () => 0));
  const counts = many.trees.map((tree) => tree.branches(EVERY_ZONE).length);
  expect(Math.max(...counts)).toBeLessThanOrEqual(14);
  expect(many.copies()).toHaveLength(499);
});

test("among 25 members, a message takes at most four hops", () => {
  const { trees } = world(Array.from({ length: 25 }, () => 0));
  const depth = (at: number, reach: number): number => {
    return Math.max(0, ...trees[at]!.branches(reach).map((one) => 1 + depth(one.peer, one.reach)));
  };
  expect(Math.max(...trees.map((_, origin) => depth(origin, EVERY_ZONE)))).toBeLessThanOrEqual(4);
});

test("a tree that follows its members equals a new tree, in any zones and with equal distances", async () => {
  const member = fc.record({ zone: fc.constantFrom("", "", "a", "b"), place: fc.nat(200) });
  const scenes = fc.tuple(
    fc.array(member, { minLength: 40, maxLength: 40 }),
    fc.array(fc.nat(39), { size: "large" }),
  );
  await fc.assert(
    fc.property(scenes, ([all, changes]) => {
      const places = {
        zone: "",
        zoneOf: (peer: PeerId) => all[peer]!.zone,
        distanceTo: (peer: PeerId) => all[peer]!.place * 20_000_000,
      };
      const members = new Set<PeerId>();
      const tree = new MulticastTree([], places);
      const shapeOf = (one: MulticastTree) => {
        const branches = [EVERY_ZONE, WHOLE_RING / 4].flatMap((reach) => one.branches(reach));
        return JSON.stringify([
          one.successors(Infinity),
          branches,
          branches.map((branch) => one.substitute(branch)),
        ]);
      };
      for (const peer of changes as PeerId[]) {
        if (members.delete(peer)) tree.remove(peer);
        else if (members.add(peer)) tree.add(peer);
        expect(shapeOf(tree)).toBe(shapeOf(new MulticastTree(members, places)));
      }
    }),
    { numRuns: 20 },
  );
});
