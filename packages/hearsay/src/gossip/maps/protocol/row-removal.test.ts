/** The deadlines, steps and limits by which one replica removes rows. The test plays clock and peers. */
import { describe, expect, test, vi } from "vitest";
import { DAY_MS, HOUR_MS, Sfc32 } from "../../../core/kernel/index.ts";
import { turnOf } from "../../anti-entropy/index.ts";
import type { StoreTurn } from "../../anti-entropy/index.ts";
import type { DotRuns, Row } from "../../crdt/index.ts";
import { Forgetting } from "./forgetting.ts";
import { kindOf, MapStore } from "./index.ts";
import type { MapEvent } from "./map-events.ts";
import type { MapStoreOptions } from "./map-store.ts";
import { setOf, STORE_CONFIG } from "./test/scene.ts";

/** A multiple of every period of the removal. */
const START_MS = 20_000 * DAY_MS;
const rng = new Sfc32(1);

/** A replica without capacity for the tombstones of expired keys. Times count from `START_MS`. */
class Replica {
  readonly store: MapStore;
  /** The keys of each reported change that the replica has not made itself. */
  readonly reported: string[][] = [];
  readonly #copy: () => Replica;
  now = 0;

  constructor(kind: Parameters<typeof kindOf>[0], options: Partial<MapStoreOptions> = {}) {
    this.store = new MapStore("map", kindOf(kind), { ...STORE_CONFIG, replica: "a", ...options });
    Object.defineProperty(this.store.budget, "canKeepExpiry", { value: () => false });
    this.#copy = () => new Replica(kind, options);
  }

  get turn(): StoreTurn {
    const notify = (event: MapEvent): void => {
      if (event.type !== "mapChanged" || event.isLocal) return;
      this.reported.push(event.changes.map(({ key }) => key));
    };
    const turn = turnOf({ rng, wallMs: START_MS + this.now, maxBytes: 16_384 });
    return { ...turn, notify } as StoreTurn;
  }

  get rows(): number {
    return this.store.index.tree.size;
  }

  row(key: string): Row<unknown> {
    return this.store.map.rowsAt(key)[0]!;
  }

  set(key: string, ttlMs?: number): this {
    this.store.mutate(setOf(key, { ttlMs }), this.turn);
    return this;
  }

  fill(count: number, ttlMs: number): this {
    for (let i = 0; i < count; i++) this.set(`k${i}`, ttlMs);
    return this;
  }

  delete(key: string): this {
    this.store.mutate({ type: "delete", key, awaited: undefined }, this.turn);
    return this;
  }

  receive(...rows: Row<unknown>[]): this {
    this.store.takeRows(rows, this.turn);
    return this;
  }

  /** A peer, whose time is `peerMs`, begins a comparison. */
  meet(peerMs: number): this {
    this.store.onPeerMessage("peer", START_MS + peerMs, this.turn);
    return this;
  }

  /** Runs one step of the maintenance at this time. */
  at(now: number): this {
    this.now = now;
    this.store.maintain(this.turn);
    return this;
  }

  restored(): Replica {
    const copy = this.#copy();
    copy.store.restore(this.store.save());
    return copy;
  }
}

describe.for([
  ["packed rows", "last-writer-wins"],
  ["object rows", "observed-remove"],
] as const)("%s", ([, kind]) => {
  const replica = (options?: Partial<MapStoreOptions>) => new Replica(kind, options);
  const peer = () => replica({ replica: "b" });

  describe("expiry", () => {
    test("a value expires in the millisecond of its expiry time, and is reported once", () => {
      const node = replica().set("z", 1000).set("late", 1001).set("a", 1000).set("m", 1000);
      expect(node.at(999).store.size).toBe(4);
      expect(node.at(1000).at(1000).reported).toEqual([["a", "m", "z"]]);
      expect([node.store.size, node.rows, node.store.isMaintaining]).toEqual([1, 4, false]);
    });

    test("the latest write decides the expiry time, and a deleted key is not reported", () => {
      const node = replica().set("shorter", 9000).set("longer", 1000).set("deleted", 1000);
      node.set("shorter", 2000).set("longer", 3000).delete("deleted");
      const sizes = [1000, 2000, 3000, 9000].map((now) => node.at(now).store.size);
      expect(sizes).toEqual([2, 1, 0, 0]);
      expect(node.reported).toEqual([["shorter"], ["longer"]]);
    });

    test("a received value has expired from its expiry time on", () => {
      const row = peer().set("k", 1000).row("k");
      expect([999, 1000].map((now) => replica().at(now).receive(row).store.size)).toEqual([1, 0]);
    });

    test("512 values expire in a step, and reads already skip the others", () => {
      const node = replica().fill(513, 1000).set("lives", 1001).at(1000);
      expect([node.store.size, node.store.isMaintaining]).toEqual([2, true]);
      for (const { store } of [node, node.restored()]) {
        expect([...store.keys()]).toEqual(["lives"]);
        expect(["k0", "lives"].map((key) => store.values(key).length)).toEqual([0, 1]);
      }
      expect([node.at(1000).store.size, node.store.isMaintaining]).toEqual([1, false]);
    });

    test("a step does not end between equal deadlines, in expiry or in disposal", () => {
      const row = peer().set("k", 1000).row("k");
      const rows = Array.from({ length: 1030 }, (_, i) => ({
        ...row,
        key: `k${i}`,
        number: 4096 * (i + 1),
      }));
      const node = replica().receive(...rows);
      expect([node.store.size, node.at(1000).store.size]).toEqual([1030, 0]);
      expect(node.at(70_000).rows).toBe(0);
    });

    test("pushed rows do not expire at a new replica until a peer has checked its clock", () => {
      const node = replica({ searches: true }).receive(peer().set("k", 1000).row("k"));
      expect(node.at(5000).store.size).toBe(1);
      expect(node.meet(5000).at(5000).store.size).toBe(0);
      expect(replica({ searches: true }).set("own", 1000).at(5000).store.size).toBe(0);
    });

    test("a tombstone that has expired more than a second early loses its expiry time", () => {
      const tombstone = peer().set("k", 5000).at(5000).row("k");
      for (const [now, expires, arrived] of [
        [4000, START_MS + 5000, undefined],
        [3999, undefined, START_MS + 5000],
      ] as const) {
        const received = replica().at(now).receive(tombstone);
        const setBack = replica().set("k", 5000).at(5000).at(now);
        for (const row of [received.row("k"), setBack.row("k")]) {
          expect([row.expires, row.arrived]).toEqual([expires, arrived]);
        }
      }
    });

    test("the latest expiry among the tombstones shows that the clock was set back", () => {
      const earlier = peer().set("earlier", 1000).at(1000).row("earlier");
      const node = replica().set("k", 5000).at(5000).receive(earlier).at(2000);
      expect(node.row("k").expires).toBeUndefined();
    });

    test("after the clock was set back, 512 keys are reviewed in a step, and only once", () => {
      const node = replica().fill(600, 5000).at(5000).at(5000).at(0);
      const left = () => node.store.map.save().rows.filter(({ expires }) => expires).length;
      expect([left(), node.store.isMaintaining]).toEqual([88, true]);
      expect([node.at(0).store.isMaintaining, left()]).toEqual([false, 0]);
      expect(node.at(0).store.isMaintaining).toBe(false);
    });

    test("clock skew is measured against half of the shortest time to live that a write had", () => {
      const old = { ...peer().set("old", 2000).row("old"), arrived: START_MS };
      const node = replica().set("a", 9000).set("b", 6000).set("c", 8000).set("d").receive(old);
      const above = vi.fn<(limitMs: number) => undefined>();
      const read = (wallMs: number): number => wallMs;
      const time = { read, corrected: read, skews: { above } };
      node.store.maintain({ ...node.turn, time } as unknown as StoreTurn);
      expect(above.mock.calls[0]?.[0]).toBe(3000);
    });
  });

  describe("disposal", () => {
    test.for([
      [1000, 70_000],
      [120_000, 130_000],
    ] as const)("with a tolerated drift of %i ms, a period is dropped at %i ms", ([drift, at]) => {
      const node = replica({ maxDriftMs: drift }).set("first", 1).set("last", 10_000);
      node.set("next period", 10_001);
      expect([node.at(at - 1).rows, node.at(at).rows]).toEqual([3, 1]);
    });

    test.for([undefined, 500_000])(
      "a key that expires and is written again outlives its old tombstone: time to live %s",
      (ttlMs) => {
        const node = replica().set("k", 1000).at(1000).set("k", ttlMs).at(100_000);
        expect([node.store.values("k").length, node.store.isMaintaining]).toEqual([1, false]);
      },
    );

    test("the deadline of a forgotten tombstone does not remove the next row", () => {
      const node = replica({ forgetAfterMs: 16_000 }).set("k", 1000).at(1000).at(30_000);
      expect(node.rows).toBe(0);
      expect(node.set("next").at(100_000).store.size).toBe(1);
    });

    test("keys that were written again leave no work for the disposal", () => {
      const node = replica().fill(1025, 1000).at(1000).at(1000).at(1000).fill(1025, DAY_MS);
      expect(node.at(70_000).store.isMaintaining).toBe(false);
    });

    test("a value that a wrong clock has dropped returns, also after earlier rows were dropped", () => {
      const row = peer().set("k", 500_000).row("k");
      const node = replica({ forgetAfterMs: 160_000 }).receive(row).at(570_000);
      expect(node.at(200_000).set("earlier", 1000).at(400_000).rows).toBe(0);
      expect(node.receive(row).store.size).toBe(1);
    });

    test("1,024 rows are dropped in a step", () => {
      const node = replica().fill(1025, 1000).at(1000).at(1000).at(1000).at(70_000);
      expect([node.rows, node.store.isMaintaining]).toEqual([1, true]);
      expect([node.at(70_000).rows, node.store.isMaintaining]).toEqual([0, false]);
    });

    test.for([
      [69_999, 1],
      [70_000, 0],
      [80_000, 0],
      [80_001, 1],
    ] as const)("at 20 s, a peer whose time is %i ms leaves %i rows", ([peerMs, rows]) => {
      expect(replica().set("k", 1000).at(20_000).meet(peerMs).rows).toBe(rows);
    });

    test("a peer that is behind does not delay the disposal", () => {
      const node = replica().set("k", 1000).at(1000);
      node.now = 70_000;
      expect(node.meet(30_000).rows).toBe(0);
    });

    test("a row that a peer's time has made due is not accepted again", () => {
      const tombstone = peer().set("k", 10_000).at(10_000).row("k");
      const node = replica().at(20_000).meet(70_000).at(20_001);
      expect(node.receive(tombstone).rows).toBe(0);
    });

    test("a due tombstone still removes the value that it has replaced", () => {
      const writer = peer().set("k", 1000);
      const node = replica().at(70_000);
      node.now = 0;
      node.receive(writer.row("k"));
      node.now = 70_000;
      expect(node.receive(writer.set("k", 2000).at(2000).row("k")).store.size).toBe(0);
    });

    test("after the clock was set back, live rows are accepted again", () => {
      const node = replica().at(HOUR_MS).at(0);
      expect(node.receive(peer().set("k", 1000).row("k")).store.size).toBe(1);
    });
  });

  describe("the sweep of tombstones", () => {
    function withTombstones(count: number): Replica {
      const node = replica();
      for (let i = 0; i < count; i++) node.set(`k${i}`).delete(`k${i}`);
      return node;
    }

    test("a deletion is forgotten in the first step of the horizon after `forgetAfterMs`", () => {
      const node = withTombstones(1);
      expect([node.at(DAY_MS + HOUR_MS - 1).rows, node.at(DAY_MS + HOUR_MS).rows]).toEqual([1, 0]);
    });

    test.for([
      [1024, [0]],
      [1025, [1, 0]],
      [2049, [1025, 1, 0]],
    ] as const)("the steps for %i tombstones leave %j", ([count, expected]) => {
      const node = withTombstones(count);
      const left = [node.at(2 * DAY_MS).rows];
      while (node.store.isMaintaining) left.push(node.at(2 * DAY_MS).rows);
      expect(left).toEqual(expected);
    });

    test("recent tombstones do not hide old tombstones, also in a restored store", () => {
      const node = replica().at(DAY_MS);
      for (let i = 0; i < 1030; i++) node.set(`recent${i}`).delete(`recent${i}`);
      node.receive(peer().set("old").delete("old").row("old")).at(DAY_MS + HOUR_MS);
      expect([node.rows, node.store.isMaintaining]).toEqual([1031, true]);
      for (const one of [node.restored(), node]) {
        expect([one.at(DAY_MS + HOUR_MS).rows, one.store.isMaintaining]).toEqual([1030, false]);
      }
    });

    test("a tombstone from behind the horizon still removes the value that it has replaced", () => {
      const writer = peer().set("k");
      const node = replica()
        .receive(writer.row("k"))
        .at(2 * DAY_MS);
      expect(node.receive(writer.delete("k").row("k")).store.size).toBe(0);
    });

    test("too many tombstones do not move the horizon again during a sweep", () => {
      const node = replica({ limits: { maxEntries: 550 } });
      for (; node.now < 1100; node.now++) node.set(`${node.now}`).delete(`${node.now}`);
      const { store } = node.at(10_100);
      node.now = 20_000;
      store.forget(node.turn);
      expect([store.isMaintaining, store.forgetting.earlyMs]).toEqual([true, START_MS + 100]);
    });

    test("a forgotten key leaves no work for the expiry", () => {
      const node = replica().fill(513, 3 * DAY_MS);
      for (let i = 0; i < 513; i++) node.delete(`k${i}`);
      expect(node.at(2 * DAY_MS).at(3 * DAY_MS).store.isMaintaining).toBe(false);
    });

    test("a sweep compacts the context only after the first synchronization", () => {
      const node = replica();
      const tidySeen = vi.spyOn(node.store.map, "tidySeen");
      node.at(DAY_MS).store.nothingMissing("peer", node.turn);
      expect(tidySeen).not.toHaveBeenCalled();
      node.at(2 * DAY_MS);
      expect(tidySeen).toHaveBeenCalledOnce();
    });

    test("tombstones up to `maxEntries` are not forgotten early", () => {
      const node = replica({ limits: { maxEntries: 4 } });
      for (; node.now < 4; node.now++) node.set(`${node.now}`).delete(`${node.now}`);
      expect(node.at(20_000).rows).toBe(4);
      expect(node.set("5").delete("5").at(20_000).rows).toBeLessThan(5);
    });

    test("a forgotten tombstone does not cancel the expiry of a concurrent value", () => {
      const node = replica().set("k").delete("k");
      const writer = peer().at(1);
      node.receive(writer.set("k", 3 * DAY_MS).row("k")).at(2 * DAY_MS);
      expect([node.rows, node.store.size, node.at(3 * DAY_MS + 1).store.size]).toEqual([1, 1, 0]);
    });
  });
});

test("while values expire in steps, a key with a live concurrent value stays readable", () => {
  const lasting = new Replica("observed-remove", { replica: "b" }).set("k0").row("k0");
  const node = new Replica("observed-remove").fill(513, 1000).receive(lasting).at(1000);
  expect([node.store.isMaintaining, [...node.store.keys()]]).toEqual([true, ["k0"]]);
});

describe("the horizon of forgotten deletions", () => {
  const CONTEXT: DotRuns = [["peer", [1, 5]]];
  const deletionAt = (now: number) => new Replica("last-writer-wins").at(now).delete("k").row("k");

  /** The horizon moves in steps of 6,400 ms, which have ticks of 100 ms. */
  function withContext(): Forgetting {
    const forgetting = new Forgetting(102_400);
    forgetting.advance(640_000);
    forgetting.peerHasSeen(1, CONTEXT);
    forgetting.seenBefore(1);
    return forgetting;
  }

  test("moves in sixteenths of `forgetAfterMs`, and follows a clock that is set back", () => {
    const forgetting = new Forgetting(16_000);
    const moves = [0, 16_999, 17_000, 17_999, 20_000, 18_000].map((now) => [
      forgetting.advance(now),
      forgetting.beforeMs,
    ]);
    expect(moves).toEqual([
      [false, 0],
      [false, 0],
      [true, 1000],
      [false, 1000],
      [true, 4000],
      [false, 2000],
    ]);
  });

  test("moves early on demand, but never back, and never within 10 s of the present", () => {
    const forgetting = new Forgetting(DAY_MS);
    const horizons = [5000, 3000, 50_000].map((beforeMs) => {
      forgetting.forgetEarly(beforeMs, 30_000);
      forgetting.advance(30_000);
      return forgetting.beforeMs;
    });
    expect(horizons).toEqual([5000, 5000, 20_000]);
  });

  test("covers the latest deletion that was forgotten", () => {
    const forgetting = new Forgetting(DAY_MS);
    for (const now of [7, 3]) forgetting.forgot(deletionAt(now));
    expect([forgetting.horizonMs, forgetting.earlyHorizonMs]).toEqual([START_MS + 8, 0]);
    forgetting.forgetEarly(START_MS + 100, Infinity);
    const predates = [7, 8].map((now) => forgetting.predatesEarlyForgetting(deletionAt(now)));
    expect(predates).toEqual([true, false]);
  });

  test("is inherited from a peer only up to this node's own early horizon", () => {
    const forgetting = new Forgetting(DAY_MS);
    forgetting.forgetEarly(5000, Infinity);
    const horizons = [3000, 2000, 9000].map((earlyMs) => {
      forgetting.inherit(earlyMs);
      return forgetting.horizonMs;
    });
    expect(horizons).toEqual([3000, 3000, 5000]);
  });

  test("is read from a snapshot only if the snapshot lacks tombstones", () => {
    const forgetting = new Forgetting(DAY_MS);
    forgetting.loaded({ rows: [], context: CONTEXT, floor: 0 });
    expect(forgetting.snapshot).toBeUndefined();
    forgetting.loaded({ rows: [], context: CONTEXT, floor: deletionAt(7).order });
    expect(forgetting.snapshot).toEqual({ context: CONTEXT, forgottenMs: START_MS + 8 });
  });

  test("needs a peer's context at first, then once in each step, and on demand", () => {
    const [forgetting, asked] = [withContext(), withContext()];
    const wantsAt = (now: number) => (forgetting.advance(now), forgetting.wantsContext);
    expect(new Forgetting(DAY_MS).wantsContext).toBe(true);
    expect([646_399, 646_400].map(wantsAt)).toEqual([false, true]);
    asked.askAgain();
    expect(asked.wantsContext).toBe(true);
  });

  test("needs a context in the next tick after missed rows, and then no more", () => {
    const forgetting = withContext();
    const wantsAt = (now: number) => (forgetting.advance(now), forgetting.wantsContext);
    forgetting.missed();
    expect([640_099, 640_100].map(wantsAt)).toEqual([false, true]);
    forgetting.peerHasSeen(2, CONTEXT);
    forgetting.seenBefore(2);
    expect(wantsAt(641_000)).toBe(false);
  });

  test("takes a context once, from its own comparison, and not after refused rows", () => {
    const forgetting = new Forgetting(DAY_MS);
    forgetting.peerHasSeen(1, CONTEXT);
    expect([2, 1].map((id) => forgetting.hasContextOf(id))).toEqual([false, true]);
    expect([forgetting.seenBefore(2), forgetting.wantsContext]).toEqual([[], true]);
    expect([1, 1].map((id) => forgetting.seenBefore(id))).toEqual([CONTEXT, []]);
    forgetting.peerHasSeen(3, CONTEXT);
    forgetting.refused();
    expect(forgetting.seenBefore(3)).toEqual([]);
  });
});
