/** The bridges that a node lists and closes, given the reports of its neighbours. */
import { describe, expect, test } from "vitest";
import type { PeerId } from "../../core/kernel/index.ts";
import { Bridges, NO_ZONE } from "./bridges.ts";
import type { Bridge } from "./wire.ts";

const [HOME, EAST, WEST] = [1, 2, 3];
const [A, B, C] = [0, 1, 2] as [PeerId, PeerId, PeerId];
/** The rank of each of this node's own links. */
const OWN = 50;

const to = (zone: number, ranks: readonly number[], hops = 0): Bridge[] =>
  ranks.map((rank) => ({ zone, rank, hops }));
const ranksOf = ({ kept }: Bridges) => kept.map(({ rank }) => rank);

/** A node in `HOME`, with the zones and reports of its neighbours A, B and C. */
function among(...neighbours: [zone: number, report?: Bridge[]][]): Bridges {
  const bridges = new Bridges(HOME);
  for (const [peer, [zone, report]] of neighbours.entries()) {
    bridges.add(peer as PeerId, zone, OWN);
    if (report) bridges.onReport(peer as PeerId, report);
  }
  return bridges;
}

describe("a node lists", () => {
  test.for([EAST, NO_ZONE])(
    "its own link to the zone %i, but not the bridges of that zone",
    (zone) => {
      expect(among([HOME], [zone, to(WEST, [1])]).kept).toEqual(to(zone, [OWN]));
    },
  );

  test("a local neighbour's bridge once, a hop farther than the shortest path", () => {
    const bridges = among([HOME, to(EAST, [1, 2], 5)], [HOME, to(EAST, [2], 2)]);
    expect(bridges.kept).toEqual([...to(EAST, [1], 6), ...to(EAST, [2], 3)]);
  });

  test("no bridge that is 16 hops away, so that a lost bridge disappears", () => {
    expect(ranksOf(among([HOME, [...to(EAST, [1], 15), ...to(EAST, [2], 14)]]))).toEqual([2]);
  });

  test("the three lowest ranks for each zone", () => {
    const bridges = among([EAST], [HOME, to(EAST, [30, 9, 40, 20])], [HOME, to(WEST, [60, 15])]);
    expect(ranksOf(bridges)).toEqual([9, 15, 20, 30, 60]);
    expect([EAST, WEST, HOME].map((zone) => bridges.countTo(zone))).toEqual([3, 2, 0]);
  });

  test("no more bridges than fit a report", () => {
    const report = Array.from({ length: 96 }, (_, i) => ({
      zone: 100 + i,
      rank: 100 + i,
      hops: 0,
    }));
    expect(among([HOME, report], [EAST]).kept).toHaveLength(96);
  });

  test("only what its current neighbours have last reported", () => {
    const bridges = among([HOME, to(EAST, [1])]);
    expect(ranksOf(bridges)).toEqual([1]);
    bridges.onReport(A, to(EAST, [2]));
    expect(ranksOf(bridges)).toEqual([2]);
    bridges.add(B, EAST, OWN);
    expect(ranksOf(bridges)).toEqual([2, OWN]);
    bridges.delete(A);
    expect(ranksOf(bridges)).toEqual([OWN]);
    bridges.onReport(A, to(EAST, [3]));
    expect(ranksOf(bridges)).toEqual([OWN]);
  });
});

test("each neighbour with a zone needs one report for each change, even of a distance", () => {
  const bridges = among([HOME, to(EAST, [1])], [NO_ZONE], [EAST]);
  expect(bridges.takeOutdated()).toEqual([A, C]);
  expect(bridges.takeOutdated()).toEqual([]);
  bridges.onReport(A, to(EAST, [1], 2));
  expect(bridges.takeOutdated()).toEqual([A, C]);
});

test("a neighbour that is added again needs the report again, and its own report still counts", () => {
  const bridges = among([HOME, to(EAST, [1])], [HOME]);
  bridges.takeOutdated();
  bridges.add(A, HOME, OWN);
  expect([bridges.takeOutdated(), ranksOf(bridges)]).toEqual([[A], [1]]);
});

test.for<[string, Bridge[], number[], boolean, boolean]>([
  ["is needed if this end lists it", to(EAST, [1, 2]), [1, 2, 3], false, false],
  ["is needed if the other end lists it", to(EAST, [1, 2, 3]), [1, 2, OWN], false, false],
  ["is redundant if both ends reach one lower bridge", to(EAST, [1, 2, 3]), [3, 4, 5], true, true],
  ["is only surplus without proof of a cycle", to(EAST, [1, 2, 3]), [4, 5, 6], true, false],
  ["is only surplus before the other end has reported", to(EAST, [1, 2, 3]), [], true, false],
  [
    "is only surplus if the common bridge ranks higher",
    [...to(EAST, [1, 2, 3]), ...to(WEST, [60])],
    [60],
    true,
    false,
  ],
])("a bridge %s", ([, local, remote, isSurplus, isRedundant]) => {
  const bridges = among([HOME, local], [EAST, to(HOME, remote)]);
  expect([bridges.isSurplus(B), bridges.isRedundant(B)]).toEqual([isSurplus, isRedundant]);
});

test("a link within the zone is neither surplus nor redundant", () => {
  const bridges = among([HOME, to(EAST, [1, 2, 3])]);
  expect([bridges.isSurplus(A), bridges.isRedundant(A)]).toEqual([false, false]);
});
