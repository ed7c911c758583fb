/** The rules of one store: its writes, its memory limits, its snapshot and its housekeeping. */
import { describe, expect, test, vi } from "vitest";
import { ClusterTime } from "../../anti-entropy/index.ts";
import type { StoreTurn } from "../../anti-entropy/index.ts";
import { DAY_MS } from "../../../core/kernel/index.ts";
import { kindOf } from "./kinds/kinds.ts";
import type { KindLabel } from "./kinds/map-kind.ts";
import type { MapMutation } from "./map-events.ts";
import { MapMemory } from "./map-budget.ts";
import { hasCheckpoint, MapStore, writeAgreedRows } from "./map-store.ts";
import type { MapStoreOptions } from "./map-store.ts";
import { Scene, setOf, STORE_CONFIG } from "./test/scene.ts";

const MAPS = ["last-writer-wins", "observed-remove"] as const;
const ONE = { ticket: 7, copies: 1 };
const QUEUE_FULL = expect.objectContaining({ code: "ERR_QUEUE_FULL" });

function setUp(
  options: Partial<MapStoreOptions> = {},
  label: KindLabel = MAPS[0],
  memory = new MapMemory(),
) {
  const scene = new Scene(kindOf(label));
  const store = new MapStore(
    "map",
    kindOf(label),
    { ...STORE_CONFIG, replica: "me", ...options },
    "me",
    memory,
  );
  const [spread, drop] = [vi.fn<StoreTurn["spread"]>(), vi.fn<StoreTurn["drop"]>()];
  const turn = () => ({ ...scene.turn, spread, drop });
  const mutate = (mutation: MapMutation) => store.mutate(mutation, turn());
  const peer = scene.node("peer");
  /** All contents of the peer, after it has written these keys with 1000 bytes each. */
  const written = (...keys: string[]) => {
    for (const key of keys) scene.write(peer, key, 1000);
    return peer.store.map.save();
  };
  return {
    scene,
    store,
    peer,
    memory,
    spread,
    drop,
    turn,
    mutate,
    written,
    set: (key: string, bytes = 1000) => mutate(setOf(key, { value: new Uint8Array(bytes) })),
    remove: (key: string) => mutate({ type: "delete", key, awaited: undefined }),
    receive: (...keys: string[]) => store.take(written(...keys), turn()),
    events: (type: string) => scene.events.filter((event) => event.type === type),
    keys: () => [...store.keys()].sort(),
    maintainAt(now: number) {
      scene.now = now;
      store.maintain(turn());
    },
  };
}

/** The memory of so many keys with 1000 bytes each. */
function roomFor(keys: number): number {
  const { store, set } = setUp();
  set("a");
  return keys * store.budget.bytes;
}

describe("a write", () => {
  test.for([undefined, "frequent", "gathered"] as const)(
    "with the pace %s is sent once, and voids an earlier hand-over",
    (pace) => {
      const { store, mutate, spread } = setUp();
      store.copies.unreplicated.successors = ["peer"];
      const delta = mutate(setOf("k", { pace, awaited: ONE }));
      const direct = delta ? [store.copies.wanted] : [];
      for (let i = 0; i < 2; i++) mutate({ type: "spread" });
      expect([...direct, ...spread.mock.calls.map(([, wanted]) => wanted)]).toMatchObject([
        { copies: 1 },
      ]);
      expect(store.copies.unreplicated).toMatchObject({ successors: [], wroteAt: 0 });
    },
  );

  test("that changes nothing is kept at once", () => {
    const { mutate, events } = setUp({}, "observed-remove");
    expect([mutate({ type: "delete", key: "k", awaited: ONE }), events("mapKept")]).toMatchObject([
      undefined,
      [{ ticket: 7 }],
    ]);
  });

  test("that repeats a deletion for all replicas sends the deletion again", () => {
    const { store, peer, turn, mutate, receive, remove, events } = setUp({}, "observed-remove");
    receive("k");
    remove("k");
    const awaited = { ticket: 7, copies: 0, isForAll: true };
    peer.store.merge(mutate({ type: "delete", key: "k", awaited })!, turn());
    expect([
      peer.store.size,
      store.copies.wanted,
      store.copies.awaits(7),
      events("mapKept"),
    ]).toEqual([0, awaited, true, []]);
  });

  test("of a burst travels in a packet whose confirmation covers only that packet", () => {
    const { store, mutate, spread, turn, events } = setUp();
    for (const ticket of [1, 2, 3])
      mutate(
        setOf(`${ticket}`, {
          value: new Uint8Array(400),
          pace: "gathered",
          awaited: { ...ONE, ticket },
        }),
      );
    mutate({ type: "spread", isMany: true });
    expect(spread.mock.calls.map(([delta, , isMany]) => delta.length <= 1200 && isMany)).toEqual([
      true,
      true,
    ]);
    store.copies.confirmed(spread.mock.calls[1]![1]!.ticket, "peer", turn());
    expect(events("mapKept")).toMatchObject([{ ticket: 3 }]);
  });

  test("of a peer is confirmed only if all its rows are here, and this node is then responsible", () => {
    const { store, receive, written, turn } = setUp();
    const confirm = (delta = written()) => [
      store.copies.confirm(store.codec.writeDelta(delta), turn().now),
      store.copies.unreplicated.version,
    ];
    expect(confirm()).toEqual([undefined, 0]);
    receive("a");
    expect(confirm(written("b"))).toEqual([undefined, 0]);
    receive();
    expect(confirm()).toEqual(["me", 1]);
    store.copies.isEnding = true;
    expect(confirm()).toEqual(["me", 1]);
  });

  test("that the database has committed is reported and sent", () => {
    const { store, mutate, spread, events, turn } = setUp();
    const row = { key: "k", order: 5, value: Uint8Array.of(1), expires: turn().wallMs + 5 };
    mutate({ type: "committed", rows: [row] });
    expect(events("mapChanged")).toMatchObject([{ changes: [{ key: "k" }] }]);
    expect(store.codec.readDelta(spread.mock.calls[0]![0]).rows).toMatchObject([row]);
  });

  test.for(MAPS)("of a peer is reported only for the keys that it changes: %s", (label) => {
    const { receive, events } = setUp({}, label);
    expect([receive("a"), receive("b"), receive()]).toEqual([true, true, false]);
    expect(events("mapChanged").at(-1)).toMatchObject({ isLocal: false, changes: [{ key: "b" }] });
  });

  test.for(MAPS)(
    "marks its key for the next snapshot, also when its tombstone is removed: %s",
    (label) => {
      const { store, set, remove, maintainAt } = setUp({}, label);
      const marked = new Set<string>();
      store.watchKeys((key) => marked.add(key));
      for (const act of [set, set, remove, () => maintainAt(2 * DAY_MS)]) {
        act("k");
        expect(marked.delete("k")).toBe(true);
      }
      expect([store.budget.bytes, store.index.tree.size, store.hasContents]).toEqual([0, 0, true]);
    },
  );
});

describe.for(["maxBytes", "maxMapBytes"])("the limit %s", (option) => {
  test("admits own writes up to the last byte, and counts a replaced value as free", () => {
    const { set, remove, keys } = setUp({ [option]: roomFor(2) });
    set("a");
    set("b", 500);
    set("b");
    expect(() => set("c", 0)).toThrow(`maps.${option}`);
    expect(() => set("b", 1100)).toThrow(QUEUE_FULL);
    remove("a");
    set("c");
    expect(keys()).toEqual(["b", "c"]);
  });

  test("admits twice as much from peers, and does not count a refused row as seen", () => {
    const { store, receive, drop, events, turn } = setUp({ [option]: roomFor(1) });
    receive("a", "b", "c");
    store.nothingMissing("peer", turn());
    expect([
      store.size,
      store.map.hasSeen("peer", 3),
      store.isSynchronized,
      drop.mock.calls,
    ]).toEqual([2, false, false, [["tooManyBytes"]]]);
    expect(events("mapFull")).toMatchObject([
      { isFull: true, shortage: { option: `maps.${option}` } },
    ]);
  });

  test("lets a full map replace and delete values, and reports when there is room again", () => {
    const { receive, set, remove, maintainAt, events } = setUp({ [option]: roomFor(1) });
    receive("a", "b", "c");
    expect(receive("b")).toBe(true);
    set("a");
    remove("a");
    remove("b");
    maintainAt(1000);
    expect(events("mapFull")).toMatchObject([{ isFull: true }, { isFull: false }]);
  });

  test("bounds the deletions of unknown keys", () => {
    const { receive, remove } = setUp({ [option]: roomFor(1) });
    receive("a", "b");
    remove("unknown");
    expect(() => Array.from({ length: 20 }, (_, i) => remove(`${i}`))).toThrow(QUEUE_FULL);
  });
});

test("a closed map returns all its memory to the other maps", () => {
  const { store, set, remove, mutate, written, memory } = setUp();
  const other = setUp({ maxBytes: roomFor(1) }, MAPS[0], memory);
  set("a");
  remove("b");
  mutate({ type: "load", saved: written("c"), timeoutMs: Infinity });
  expect(() => other.set("a")).toThrow(QUEUE_FULL);
  store.close();
  other.set("a");
  expect([memory.total, memory.maps]).toEqual([roomFor(1), 1]);
});

test("a full map is compared for five seconds of each minute, and while it closes", () => {
  const { scene, store, receive, events } = setUp({ limits: { maxEntries: 1 } });
  receive("a", "b", "c");
  expect(events("mapFull")).toMatchObject([{ isFull: true }]);
  const restsAt = (now: number) => store.rests(Object.assign(scene, { now }).turn);
  expect([4999, 5000, 59_999, 60_000].map(restsAt)).toEqual([false, true, true, false]);
  store.copies.isEnding = true;
  expect(restsAt(70_000)).toBe(false);
});

describe("agreed rows", () => {
  test("are taken all together or not at all", () => {
    const { store, mutate, written } = setUp({ maxBytes: roomFor(1) });
    const records = [writeAgreedRows(store, written("a", "b", "c").rows)];
    expect(() => mutate({ type: "agreed", records })).toThrow(QUEUE_FULL);
    expect(store.size).toBe(0);
  });

  test.for([false, true])(
    "survive a damaged record, and renew the hand-over of a closing map once (closing: %s)",
    (isEnding) => {
      const { store, mutate, written, drop } = setUp();
      mutate({ type: "ending", isEnding });
      const records = [Uint8Array.of(0xc1), writeAgreedRows(store, written("a").rows)];
      for (let i = 0; i < 2; i++) mutate({ type: "agreed", records });
      expect([store.size, drop.mock.calls.length, store.copies.unreplicated]).toMatchObject([
        1,
        2,
        { wroteAt: 0, version: Number(isEnding) },
      ]);
    },
  );

  test("are drafted with their expiry, within the limits, and without a change", () => {
    const { store, turn } = setUp({ maxBytes: roomFor(1) });
    const { wallMs } = turn();
    const draft = (value?: Uint8Array) => store.draft({ key: "k", value, ttlMs: 50 }, wallMs);
    expect([draft(Uint8Array.of(1)).expires, draft().expires, store.size]).toEqual([
      wallMs + 50,
      undefined,
      0,
    ]);
    expect(() => draft(new Uint8Array(2000))).toThrow(QUEUE_FULL);
  });

  test("have a checkpoint that covers the earlier checkpoints of its series, and needs saving", () => {
    const { store, mutate } = setUp();
    mutate({ type: "checkpoint", checkpoint: "a.3" });
    expect(["", "a.1", "a.3", "a.4", "b.1"].filter((one) => hasCheckpoint(store, one))).toEqual([
      "",
      "a.1",
      "a.3",
    ]);
    expect(store.changes).toBe(1);
  });
});

describe("a snapshot", () => {
  test("holds memory while it waits, and makes the node responsible when it is merged", () => {
    const { store, mutate, written, memory, maintainAt } = setUp({ readsSnapshot: true });
    mutate({ type: "load", saved: written("a", "a"), timeoutMs: 100 });
    maintainAt(99);
    expect([memory.loaded, store.size, store.isRestored, store.hasContents]).toEqual([
      roomFor(1),
      0,
      true,
      true,
    ]);
    maintainAt(100);
    expect([memory.loaded, store.size, store.copies.unreplicated.version]).toEqual([0, 1, 1]);
    expect([store.loading.isPending, store.map.hasSeen("peer", 1)]).toEqual([false, true]);
  });

  test("waits for the context of a complete replica, and is merged before the map is in step", () => {
    const { scene, store, mutate, written, turn } = setUp({ searches: true });
    mutate({ type: "load", saved: written("a"), timeoutMs: Infinity });
    scene.events.length = 0;
    store.nothingMissing("searching", turn(), true);
    store.nothingMissing("without context", turn(), false, false);
    for (const name of ["first", "second"]) store.nothingMissing(name, turn());
    expect(scene.events.map(({ type }) => type)).toEqual([
      "mapSearched",
      "mapChanged",
      "mapLoaded",
      "mapInStep",
    ]);
    expect([store.synchronizedWith, store.search.isActive]).toEqual(["first", false]);
  });

  test("that is read after the first comparison is merged at once", () => {
    const { store, mutate, written, turn } = setUp();
    store.nothingMissing("peer", turn());
    mutate({ type: "load", saved: written("a"), timeoutMs: Infinity });
    expect(store.size).toBe(1);
  });

  test.for(MAPS)("deletes only the keys that an older snapshot has revived: %s", (label) => {
    const { scene, store, peer, mutate, written, set, keys, turn, maintainAt, events } = setUp(
      {},
      label,
    );
    const kept = Array.from({ length: 40 }, (_, i) => `kept ${i}`);
    set("own");
    store.take(written(...kept, "deleted"), turn());
    scene.delete(peer, "deleted");
    scene.pass(2, peer);
    maintainAt(scene.now);
    mutate({ type: "load", saved: written(), timeoutMs: 0 });
    mutate({ type: "acceptFetched" });
    expect([keys(), store.copies.unreplicated.version]).toEqual([[...kept, "own"].sort(), 2]);
    expect(events("mapChanged").at(-1)).toMatchObject({
      changes: [{ key: "deleted", values: [] }],
    });
  });
});

describe.for(MAPS)("a %s map", (label) => {
  test.for(["peer", "snapshot"])("never shows an expired value from a %s", (source) => {
    const { scene, peer, mutate, written, receive, keys } = setUp({}, label);
    for (const ttlMs of [100, 101]) peer.store.mutate(setOf(`${ttlMs}`, { ttlMs }), scene.turn);
    scene.now = 100;
    if (source === "peer") receive();
    else mutate({ type: "load", saved: written(), timeoutMs: 0 });
    mutate({ type: "acceptFetched" });
    expect(keys()).toEqual(["101"]);
  });

  test("expires a key by its latest write, and reports the expiry", () => {
    const { mutate, maintainAt, keys, events } = setUp({}, label);
    const ttls = { gains: [undefined, 100], loses: [100, undefined], longer: [100, 200] };
    for (const [key, both] of Object.entries(ttls))
      for (const ttlMs of both) mutate(setOf(key, { ttlMs }));
    maintainAt(100);
    expect(events("mapChanged").at(-1)).toMatchObject({
      isLocal: false,
      changes: [{ key: "gains", values: [] }],
    });
    maintainAt(200);
    expect(keys()).toEqual(["loses"]);
  });

  test("removes old tombstones in steps, and keeps the recent tombstones", () => {
    const { scene, store, set, remove, maintainAt } = setUp({}, label);
    for (let i = 0; i < 1100; i++) {
      if (i === 50) scene.now = DAY_MS;
      set(`${i}`, 1);
      remove(`${i}`);
    }
    maintainAt(1.5 * DAY_MS);
    expect(store.isMaintaining).toBe(true);
    maintainAt(scene.now);
    expect([store.map.tombstones, store.isMaintaining]).toEqual([1050, false]);
  });

  test.for([{ limits: { maxEntries: 7 } }, { maxMapBytes: label === MAPS[0] ? 2000 : 10_000 }])(
    "forgets tombstones beyond %j early, but not within 10 s",
    (options) => {
      const { scene, store, set, remove, maintainAt } = setUp(options, label);
      for (; scene.now < 8; scene.now++) {
        set(`${scene.now}`, 1);
        remove(`${scene.now}`);
      }
      maintainAt(9999);
      expect(store.map.tombstones).toBe(8);
      maintainAt(11_000);
      expect(store.map.tombstones).toBeLessThan(8);
    },
  );

  test("as a cache, drops a value that is older than a forgotten deletion, unless its key has a value", () => {
    const { scene, store, peer, turn, mutate, written, receive, set, remove, maintainAt, keys } =
      setUp({}, label);
    mutate({ type: "cache", maxBytes: 1 });
    receive("updated");
    scene.write(peer, "updated", 7);
    const delayed = written("unseen");
    for (const key of ["unseen", "later"]) {
      scene.now += 100;
      set(key);
      remove(key);
    }
    // The older half of the tombstones is forgotten.
    maintainAt(11_000);
    expect(store.map.rowsAt("unseen")).toEqual([]);
    store.take(delayed, turn());
    expect([keys(), store.values("updated")]).toEqual([["updated"], [new Uint8Array(7).fill(1)]]);
  });
});

test("a wrong clock is reported once, and so is its recovery", () => {
  const { store, turn, events } = setUp();
  const time = new ClusterTime(60_000, () => new Set(["peer"]));
  const { wallMs, now } = turn();
  time.advance(wallMs, now);
  for (const offMs of [0, 100_000, 200_000, 0, 0]) {
    store.maintain({ ...turn(), time, wallMs: wallMs + offMs });
  }
  expect(events("mapClockOff")).toMatchObject([{ offMs: 100_000 }, { offMs: 0 }]);
});

test("the answers of other searching nodes no longer count after new rows have arrived", () => {
  const { store, turn, receive } = setUp({ searches: true });
  for (const name of ["a", "b", "a"]) store.nothingMissing(name, turn(), true);
  expect(store.search.others).toBe(2);
  receive("k");
  expect(store.search.others).toBe(0);
});
