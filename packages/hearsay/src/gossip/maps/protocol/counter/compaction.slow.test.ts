import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../../scripts/gate.mjs";
import { DotSet, emptiedRow, sumRow } from "../../../crdt/index.ts";
import { kindOf } from "../kinds/kinds.ts";
import { rowsOf, Scene } from "../test/scene.ts";
import { sumName, totalName, totalNamed } from "./sum-names.ts";
import { counterOf, Counting, KEPT, valueOf } from "./test/counting.ts";

const DAY_MS = 86_400_000;

/** Three nodes that have counted, and know it of each other. */
function cluster() {
  const scene = new Counting();
  const [ann, bob, cem] = [scene.start(), scene.start(), scene.start()];
  for (const node of [ann, bob, cem]) scene.add(node, 1000);
  scene.meet(ann, bob, cem);
  return { scene, ann, bob, cem };
}

describe("processes that are gone", () => {
  test("take no room in the end, and all that they added counts", () => {
    const { scene, ann, bob, cem } = cluster();
    for (let round = 0; round < sized(6, 20); round++) {
      scene.add(bob, -7);
      scene.churn(15, ann, bob, cem);
    }
    scene.meet(ann, bob, cem);
    expect([ann, bob, cem, scene.start(ann)].map(valueOf)).toEqual(Array(4).fill(scene.total));
    expect(rowsOf(ann).length).toBeLessThan(2 * KEPT);
    expect(DotSet.from(counterOf(ann).context()).replicas).toBeLessThan(2 * KEPT);
    expect(scene.separations).toEqual([]);
  });

  test("are compacted on a node that is alone, and starts from its snapshot each time", () => {
    const scene = new Counting();
    let node = scene.start();
    for (let i = 0; i < 100; i++) {
      const saved = node.store.map.save();
      node = scene.start();
      scene.load(node, saved);
      scene.add(node, 2);
      scene.pass(1, node);
    }
    expect([valueOf(node), scene.separations]).toEqual([200, []]);
    expect(node.store.map.save().context.length).toBeLessThan(2 * KEPT);
  });

  test("are not compacted within forgetAfterMs, however many there are", () => {
    const { scene, ann, bob } = cluster();
    for (let i = 0; i < 5 * KEPT; i++) {
      const run = scene.start();
      scene.add(run, 1);
      scene.meet(run, ann);
    }
    scene.pass(0.9, ann);
    scene.add(bob, 5);
    scene.meet(ann, bob);
    expect([valueOf(ann), ann.store.compaction?.totalName]).toEqual([scene.total, undefined]);
  });

  test("the number of sums stops growing when no new process counts", () => {
    const scene = new Counting();
    const keeper = scene.start();
    const nodes = Array.from({ length: KEPT }, () => scene.start());
    const rows = [1, 2, 3, 4].map(() => {
      for (const node of nodes) {
        scene.add(node, 1);
        scene.meet(node, keeper);
      }
      scene.pass(10, keeper);
      return rowsOf(keeper).length;
    });
    expect(rows.at(-1)).toBe(rows.at(-2));
    expect(valueOf(keeper)).toBe(scene.total);
  });
});

describe("after a separation", () => {
  test("in which both sides have compacted, everything counts once", () => {
    const { scene, ann, bob } = cluster();
    scene.churn(2 * KEPT, ann, bob);
    const before = ann.store.compaction?.totalName;
    for (const node of [ann, bob]) scene.add(node, 100);
    scene.churn(KEPT / 2, ann);
    scene.churn(KEPT / 2 + 3, bob);
    scene.pass(300, ann, bob);
    expect(
      new Set([before, ann.store.compaction?.totalName, bob.store.compaction?.totalName]).size,
    ).toBe(3);
    scene.meet(ann, bob);
    expect([valueOf(ann), valueOf(bob), scene.separations]).toEqual([scene.total, scene.total, []]);
  });

  test("of any length, a node adds again what it has added since, and reports it", () => {
    const { scene, ann, bob } = cluster();
    scene.add(bob, 30);
    scene.churn(100, ann);
    scene.add(bob, -5);
    scene.meet(bob, ann);
    expect([valueOf(ann), valueOf(bob)]).toEqual([scene.total, scene.total]);
    expect(scene.separations).toEqual([25]);
    expect(rowsOf(bob)).toEqual(rowsOf(ann));
  });

  test("so do nodes that were separated together, also if they have added more than all others", () => {
    const { scene, ann, bob, cem } = cluster();
    for (let day = 0; day < 25; day++) {
      scene.churn(4, ann);
      for (let i = 0; i < 10; i++) for (const node of [bob, cem]) scene.add(node, 3);
      scene.meet(bob, cem);
    }
    scene.meet(bob, ann);
    scene.meet(cem, bob, ann);
    expect([ann, bob, cem].map(valueOf)).toEqual(Array(3).fill(scene.total));
    expect(scene.separations).toEqual([750, 750]);
  });

  test.each([undefined, { ticket: 1, copies: 1 }])(
    "only what was not confirmed is added again, with awaited %o",
    (awaited) => {
      const { scene, ann, bob } = cluster();
      const delta = bob.store.mutate({ type: "add", amount: 9, awaited }, scene.turn) as Uint8Array;
      const ticket = bob.store.copies.wanted?.ticket as number;
      ann.store.merge(delta, scene.turn);
      scene.add(bob, 100);
      bob.store.copies.confirmed(ticket, "ann", scene.turn);
      scene.churn(100, ann);
      scene.meet(bob, ann);
      expect([valueOf(bob), scene.separations]).toEqual([scene.total + 9, [100]]);
    },
  );

  test("an addition to a sum that is compacted gets no confirmation, and does not count twice", () => {
    const { scene, ann, bob } = cluster();
    scene.churn(100, ann);
    const asked = { type: "add", amount: 9, awaited: { ticket: 1, copies: 1 } } as const;
    const delta = bob.store.mutate(asked, scene.turn) as Uint8Array;
    ann.store.merge(delta, scene.turn);
    expect([ann.store.copies.confirm(delta, scene.turn.now), valueOf(ann)]).toEqual([
      undefined,
      scene.total,
    ]);
    scene.meet(bob, ann);
    expect([valueOf(ann), valueOf(bob)]).toEqual([scene.total + 9, scene.total + 9]);
  });

  test("in which both sides have replaced too many processes, the busier total stays, and the other side reports it", () => {
    const { scene, ann, bob } = cluster();
    for (let i = 0; i < 50; i++) {
      scene.churn(2, ann);
      scene.churn(1, bob);
    }
    const busier = valueOf(ann);
    scene.meet(ann, bob);
    expect(valueOf(ann)).toBe(valueOf(bob));
    expect(valueOf(ann)).toBeGreaterThan(busier);
    expect(valueOf(ann)).toBeLessThan(scene.total);
    expect(scene.separations).not.toEqual([]);
  });
});

describe("a snapshot", () => {
  test("from before the last compaction adds what only it has", () => {
    const { scene, ann, bob } = cluster();
    scene.churn(2 * KEPT, ann, bob);
    scene.add(bob, 50);
    scene.churn(KEPT / 2, ann);
    const next = scene.start(ann);
    scene.load(next, bob.store.map.save());
    expect([valueOf(next), scene.separations]).toEqual([scene.total, []]);
  });

  test.each(["before", "after"])(
    "of long ago counts nothing twice, if it is loaded %s the first comparison",
    (when) => {
      const { scene, ann, bob } = cluster();
      scene.churn(2 * KEPT, ann, bob);
      scene.churn(100, ann);
      const copy = scene.start(when === "after" ? ann : undefined);
      scene.load(copy, bob.store.map.save());
      scene.meet(copy, ann);
      expect([valueOf(copy), valueOf(ann)]).toEqual([scene.total, scene.total]);
      expect(scene.separations).toEqual([0]);
    },
  );

  test("with a total restores a counter that others have begun anew", () => {
    const { scene, ann } = cluster();
    scene.churn(100, ann);
    const [first, second] = [scene.start(), scene.start()];
    scene.add(first, 4);
    scene.meet(first, second);
    scene.load(second, ann.store.map.save());
    scene.meet(first, second);
    expect([valueOf(first), scene.separations]).toEqual([scene.total, []]);
  });
});

test("a node that lacks old sums loses none of them by compacting first", () => {
  const { scene, ann } = cluster();
  for (let i = 0; i < 2 * KEPT; i++) {
    const run = scene.start();
    scene.add(run, 1);
    scene.meet(run, ann);
  }
  const lacking = scene.start();
  lacking.store.takeRows(ann.store.map.save().rows.slice(2), scene.turn);
  scene.pass(2, lacking);
  expect(lacking.store.compaction?.totalName).toBeDefined();
  scene.meet(lacking, ann);
  expect([valueOf(lacking), valueOf(ann)]).toEqual([scene.total, scene.total]);
});

test.each([-19_000, -40, 400])("a newcomer whose clock is off by %i days counts", (days) => {
  const { scene, ann } = cluster();
  scene.churn(100, ann);
  const wrong = scene.start();
  wrong.offMs = days * DAY_MS;
  for (let i = 0; i < 20; i++) {
    scene.add(wrong, 10);
    scene.churn(3, ann, wrong);
  }
  scene.meet(wrong, ann);
  expect([valueOf(wrong), valueOf(ann)]).toEqual([scene.total, scene.total]);
  expect(rowsOf(ann).length).toBeLessThan(3 * KEPT);
});

test("sums that began in the far future are compacted when there are very many", () => {
  const { scene, ann } = cluster();
  for (let i = 0; i < 25 * KEPT; i++) {
    const run = scene.start();
    run.offMs = 400 * DAY_MS;
    scene.add(run, 1);
    ann.store.takeRows(run.store.map.save().rows, scene.turn);
    scene.pass(0, ann);
  }
  expect(valueOf(ann)).toBe(scene.total);
  expect(rowsOf(ann).length).toBeLessThan(18 * KEPT);
});

test("a store that is restored goes on as the saved one does", () => {
  const { scene, ann, bob } = cluster();
  scene.churn(2 * KEPT, ann, bob);
  scene.add(bob, 1);
  scene.meet(ann, bob);
  scene.add(bob, 20);
  const restored = scene.node(bob.store.map.replica);
  restored.store.restore(structuredClone(bob.store.save()));
  for (const node of [bob, restored]) scene.write(node, "", 2);
  expect(restored.store.save()).toEqual(bob.store.save());
  scene.churn(100, ann);
  scene.meet(restored, ann);
  expect(valueOf(ann)).toBe(scene.total + 2);
});

describe("sums in snapshots of 0.1", () => {
  test("are never compacted", () => {
    const { scene, ann } = cluster();
    ann.store.takeRows([sumRow("old", 1, 5)], scene.turn);
    scene.churn(100, ann);
    ann.store.takeRows([sumRow("old", 2, 6)], scene.turn);
    expect(valueOf(ann)).toBe(scene.total + 6);
  });

  test("count once when another node has taken them over", () => {
    const scene = new Counting();
    const ann = scene.start();
    const left = sumRow("left", 1, 5);
    const absorbed = [{ replica: "left", number: 3, arrived: scene.turn.wallMs }];
    ann.store.takeRows([left], scene.turn);
    ann.store.takeRows([{ ...sumRow("heir", 1, 6), absorbed }], scene.turn);
    scene.pass(2, ann);
    expect([valueOf(ann), rowsOf(ann)]).toEqual([6, ["heir heir 1"]]);
    ann.store.takeRows([left], scene.turn);
    expect(valueOf(ann)).toBe(6);
  });
});

test("limits for the keys of maps leave room for the sums", () => {
  const scene = new Scene(kindOf("counter"));
  const limits = { maxEntries: 1, maxKeyBytes: 8 };
  const keeper = scene.node("keeper", limits);
  for (const name of ["ann", "bob", "cem"]) {
    const node = scene.node(name, limits);
    scene.write(node, "", 1);
    scene.compare(node, keeper);
  }
  expect(valueOf(keeper)).toBe(3);
});

test("rows and names that no node makes change nothing", () => {
  const { scene, ann } = cluster();
  const total = totalName({ before: 5, additions: 1, value: 7 });
  const timed = { ...sumRow(sumName(5, "bob", true), 1, 7), arrived: 1 };
  ann.store.takeRows([sumRow(total, 1, 8), sumRow(total, 2, 7), timed], scene.turn);
  ann.store.takeRows([emptiedRow({ replica: total, number: 2, arrived: 1 })], scene.turn);
  const names = ["", "=", "=5,1,7", "=0000005,1", "=0000005,-1,7", "=0000005,1,7,", "=0000005,1,!"];
  for (const name of names) ann.store.compaction?.peerHasTotal(name, scene.turn);
  expect(names.map(totalNamed)).toEqual(names.map(() => undefined));
  expect([valueOf(ann), ann.store.compaction?.totalName]).toEqual([scene.total, undefined]);
});

test("sums that together are no safe integer are not compacted, and stay exact", () => {
  const scene = new Counting();
  const keeper = scene.start();
  const addOnce = (amount: number): void => {
    const run = scene.start();
    scene.now += 1000;
    scene.write(run, "", amount);
    scene.meet(run, keeper);
  };
  for (let i = 0; i < 3; i++) addOnce(Number.MAX_SAFE_INTEGER);
  scene.churn(2 * KEPT, keeper);
  for (let i = 0; i < 3; i++) addOnce(-Number.MAX_SAFE_INTEGER);
  expect(valueOf(keeper)).toBe(2 * KEPT);
  scene.churn(2 * KEPT, keeper);
  expect(valueOf(keeper)).toBe(4 * KEPT);
  expect(rowsOf(keeper).length).toBeLessThan(2 * KEPT);
});

test("an addition that was declined in a compacted sum gets its copies in the next sum", () => {
  const { scene, ann, bob } = cluster();
  scene.churn(3 * KEPT, ann, bob);
  const late = scene.start();
  const turn = scene.turnOf({ offMs: -100 * DAY_MS });
  const awaited = { ticket: 7, copies: 1 };
  const first = late.store.mutate({ type: "add", amount: 5, awaited }, turn) as Uint8Array;
  const offer = (delta: Uint8Array): string | undefined => {
    ann.store.merge(delta, scene.turn);
    return ann.store.copies.confirm(delta, turn.now);
  };
  expect(offer(first)).toBeUndefined();

  late.comparison.answer(ann.comparison.begin(scene.turn), {
    ...turn,
    spread: (delta, wanted) => {
      const replica = offer(delta);
      if (replica !== undefined && wanted)
        late.store.copies.confirmed(wanted.ticket, replica, turn);
    },
  });
  expect(scene.events).toContainEqual({ type: "mapKept", map: "map", ticket: 7 });
  expect(valueOf(ann)).toBe(scene.total + 5);
});
