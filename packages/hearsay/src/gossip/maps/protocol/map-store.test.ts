import { describe, expect, test } from "vitest";
import { turnOf } from "../../anti-entropy/index.ts";
import type { StoreCopies, StoreTurn } from "../../anti-entropy/index.ts";
import { encodeUtf8 } from "../../../core/codec/index.ts";
import { Sfc32 } from "../../../core/kernel/index.ts";
import type { Instant, NodeEvent } from "../../../core/kernel/index.ts";
import { RowComparison } from "./row-comparison.ts";
import { LAST_WRITER } from "./kinds/last-writer.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import { OBSERVED_REMOVE } from "./kinds/observed-remove.ts";
import { MapStore } from "./map-store.ts";
import type { MapMutation } from "./map-events.ts";

const FORGET_MS = 20_000;
const OPTIONS = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: FORGET_MS };

/** What a node sends to others. */
interface Spread {
  readonly delta: Uint8Array;
  readonly wanted: StoreCopies["wanted"];
}

/** Two nodes with the same map, and a clock that the test moves. */
function scene(kind: MapKind) {
  let now = 0;
  const events: NodeEvent[] = [];
  const spread: Spread[] = [];
  const turn = (): StoreTurn => ({
    ...turnOf({ rng: new Sfc32(1), wallMs: 1_700_000_000_000 + now }),
    now: now as Instant,
    notify: (event) => void events.push(event),
    spread: (delta, wanted) => void spread.push({ delta, wanted }),
  });
  const node = (replica: string) => {
    const store = new MapStore("map", kind, { replica, ...OPTIONS });
    return { store, comparison: new RowComparison(replica, store) };
  };
  const [ann, bob] = [node("ann"), node("bob")];
  const compare = (from = ann, to = bob): void => {
    let payload: Uint8Array | undefined = from.comparison.begin(turn());
    for (let i = 0; payload !== undefined; i++) {
      payload = (i % 2 === 0 ? to : from).comparison.answer(payload, turn());
    }
  };
  const compareBoth = (): void => {
    compare(ann, bob);
    compare(bob, ann);
  };
  const act = (mutation: MapMutation): Uint8Array => {
    return ann.store.mutate(mutation, turn()) ?? new Uint8Array(0);
  };
  const pass = (ms: number): void => {
    now += ms;
    for (const { store } of [ann, bob]) store.maintain(turn());
  };
  const nodes = { ann: ann.store, bob: bob.store };
  return { ...nodes, events, spread, compare, compareBoth, act, pass, turn };
}

const VALUE = encodeUtf8("1");

describe.each([
  ["a map whose last writer wins", LAST_WRITER as MapKind],
  ["a map that keeps what is set at once", OBSERVED_REMOVE as MapKind],
])("%s, in the hands of anti-entropy,", (_, kind) => {
  test("forgets a deletion when all have seen it and its time has passed, not before", () => {
    const { ann, bob, compareBoth, act, pass } = scene(kind);
    act({ type: "set", key: "x", value: VALUE, awaited: undefined });
    compareBoth();
    act({ type: "delete", key: "x", awaited: undefined });
    // Bob, who holds the map, has not told that he knows.
    pass(FORGET_MS);
    expect([ann.map.tombstones, bob.size]).toEqual([1, 1]);
    compareBoth();
    pass(FORGET_MS);
    expect([ann.map.tombstones, bob.map.tombstones]).toEqual([0, 0]);
  });

  test("reports a write as kept when so many other nodes have confirmed it", () => {
    const { ann, bob, events, act, turn } = scene(kind);
    const delta = act({ type: "set", key: "x", value: VALUE, awaited: { ticket: 7, copies: 2 } });
    expect(ann.copies.wanted).toEqual({ ticket: 7, copies: 2 });
    expect(bob.copies.confirm(delta, turn().now)).toBe(undefined);
    bob.merge(delta, turn());
    for (const replica of ["bob", "bob"]) ann.copies.confirmed(7, replica, turn());
    expect([
      bob.copies.confirm(delta, turn().now),
      events.some(({ type }) => type === "mapKept"),
    ]).toEqual(["bob", false]);
    ann.copies.confirmed(7, "cee", turn());
    expect(events).toContainEqual({ type: "mapKept", map: "map", ticket: 7 });
  });

  test("offers a write again that waits, or what has taken its place", () => {
    const { ann, bob, act, turn } = scene(kind);
    act({ type: "set", key: "x", value: VALUE, awaited: { ticket: 7, copies: 1 } });
    act({ type: "set", key: "x", value: encodeUtf8("2"), awaited: undefined });
    expect(ann.copies.wanted).toBe(undefined);
    expect(ann.copies.offering.awaits(7)).toBe(true);
    const delta = ann.copies.offering.delta(7);
    bob.merge(delta, turn());
    expect([bob.copies.confirm(delta, turn().now), bob.values("x")]).toEqual([
      "bob",
      [encodeUtf8("2")],
    ]);
  });

  test("takes a confirmation for the writes that were sent together, and no others", () => {
    const { ann, act, turn, spread, events } = scene(kind);
    const write = (key: string, ticket: number): void => {
      act({ type: "set", key, value: VALUE, awaited: { ticket, copies: 1 }, pace: "gathered" });
    };
    write("x", 7);
    act({ type: "spread" });
    write("y", 8);
    act({ type: "spread" });
    const [first, second] = spread.map(({ wanted }) => wanted?.ticket) as [number, number];
    const kept = (): unknown[] => events.filter(({ type }) => type === "mapKept");
    ann.copies.confirmed(first, "bob", turn());
    expect(kept()).toEqual([{ type: "mapKept", map: "map", ticket: 7 }]);
    ann.copies.confirmed(second, "bob", turn());
    expect(kept()).toHaveLength(2);
  });

  test("takes up what was kept when it has been compared, or when patience is over", () => {
    const saved = scene(kind).ann.map.save();
    const one = scene(kind);
    one.act({ type: "load", saved, timeoutMs: 3000 });
    one.pass(2999);
    expect(one.events).toEqual([]);
    one.pass(1);
    expect(one.events).toEqual([{ type: "mapLoaded", map: "map" }]);
    const other = scene(kind);
    other.act({ type: "load", saved, timeoutMs: 3000 });
    other.compare();
    expect(other.events.map(({ type }) => type)).toContain("mapLoaded");
  });
});

test("a node that has compared a map counts as its replica, until it was silent for a day", () => {
  const { ann, compareBoth, pass } = scene(LAST_WRITER);
  expect(ann.holders).toEqual([]);
  compareBoth();
  expect(ann.holders).toEqual(["bob"]);
  pass(86_400_001);
  expect(ann.holders).toEqual([]);
});

describe("a store that expects a first copy", () => {
  const storeOf = (options = {}) =>
    new MapStore("map", LAST_WRITER as MapKind, { replica: "bob", ...OPTIONS, ...options });

  test("sizes its index at once, keeps that size when it is restored, and takes the rows", () => {
    const { ann, bob, act, compareBoth } = scene(LAST_WRITER as MapKind);
    for (let i = 0; i < 100; i++) {
      act({ type: "set", key: `${i}`, value: VALUE, awaited: undefined });
    }
    bob.expect(200_000);
    compareBoth();
    expect([bob.size, bob.index.tree.depth]).toEqual([100, 16]);
    expect(bob.index.tree.sum(1, 2 ** 31)).toEqual(ann.index.tree.sum(1, 2 ** 31));
    const restored = storeOf();
    restored.restore(bob.save());
    expect(restored.index.tree.depth).toBe(16);
  });

  test.each([{ maxBytes: 1 << 20 }, { limits: { maxEntries: 10 } }])(
    "allocates nothing for more rows than %o allows",
    (options) => {
      const store = storeOf(options);
      const { depth } = store.index.tree;
      store.expect(1_000_000);
      expect(store.index.tree.depth).toBe(depth);
    },
  );
});

test.each([
  ["last-writer-wins", LAST_WRITER as MapKind],
  ["observed-remove", OBSERVED_REMOVE as MapKind],
])("a restored store takes the same steps of expiry and forgetting: %s", (_, kind) => {
  const { ann, act, pass, turn } = scene(kind);
  const keys = Array.from({ length: 4000 }, (_key, i) => `k${i}`);
  for (const key of keys) act({ type: "set", key, value: VALUE, awaited: undefined });
  // Neither the expiries nor the deletions are in the order of the table.
  for (const [i, key] of keys.toReversed().entries()) {
    if (i % 2 === 0) act({ type: "delete", key, awaited: undefined });
    else act({ type: "set", key, value: VALUE, ttlMs: 2 * FORGET_MS, awaited: undefined });
  }
  pass(2 * FORGET_MS);
  const restored = new MapStore("map", kind, { replica: "ann", ...OPTIONS });
  restored.restore(ann.save());
  let steps = 0;
  for (; ann.isMaintaining; steps++) {
    for (const store of [ann, restored]) store.maintain(turn());
    expect([...restored.map.scan()]).toEqual([...ann.map.scan()]);
  }
  expect([steps > 1, restored.isMaintaining, ann.size]).toEqual([true, false, 0]);
});
