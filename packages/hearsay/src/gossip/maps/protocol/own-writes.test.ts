/** How local writes wait for replication. */
import { expect, test } from "vitest";
import type { WantedCopies } from "../../anti-entropy/index.ts";
import { Sfc32 } from "../../../core/kernel/index.ts";
import { AwaitedWrites } from "./awaited-writes.ts";
import { KINDS, kindOf } from "./kinds/kinds.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import type { MapMutation } from "./map-events.ts";
import { rowsOf, Scene } from "./test/scene.ts";

/** One node, and the keys of each change that it sends. */
function writerOf(kind?: MapKind) {
  const scene = new Scene(kind);
  const node = scene.node("a");
  const { store } = node;
  const sent: { keys: string[]; wanted: WantedCopies | undefined }[] = [];
  const spread = (delta: Uint8Array, wanted?: WantedCopies): void =>
    void sent.push({ keys: store.codec.readDelta(delta).rows.map(({ key }) => key), wanted });
  const mutate = (mutation: MapMutation): void =>
    void store.mutate(mutation, { ...scene.turn, spread });
  const confirm = (): void => {
    for (const { wanted } of sent) store.copies.confirmed(wanted?.ticket ?? 0, "b", scene.turn);
  };
  const kept = () => scene.events.filter(({ type }) => type === "mapKept");
  return { scene, node, store, sent, mutate, confirm, kept };
}

test("gathered writes go out, and are confirmed, after the store was saved and restored", () => {
  const [original, restored] = [writerOf(), writerOf()];
  const set = { type: "set", value: Uint8Array.of(1), pace: "gathered" } as const;
  original.mutate({ ...set, key: "x", awaited: undefined });
  original.mutate({ ...set, key: "y", awaited: { ticket: 7, copies: 1 } });
  restored.store.restore(structuredClone(original.store.save()));
  restored.mutate({ type: "spread" });
  expect(restored.sent).toMatchObject([{ keys: ["x", "y"], wanted: { copies: 1 } }]);
  restored.confirm();
  expect(restored.kept()).toMatchObject([{ ticket: 7 }]);
});

test.each(KINDS)("joined deltas of the kind $label have the effect of the single ones", (kind) => {
  const rng = new Sfc32(1);
  const scene = new Scene(kind);
  const [writer, single, joined] = [scene.node("a"), scene.node("b"), scene.node("c")];
  const mutation = (): MapMutation => {
    const [key, awaited] = [`key ${rng.below(3)}`, undefined];
    if (kind.label === "counter") return { type: "add", amount: rng.below(9) - 4, awaited };
    if (rng.below(3) === 0) return { type: "delete", key, awaited };
    return { type: "set", key, value: Uint8Array.of(rng.below(256)), awaited };
  };
  for (let batch = 0; batch < 100; batch++) {
    const deltas = Array.from({ length: 1 + rng.below(6) }, () => {
      return writer.store.mutate(mutation(), scene.turn) ?? [];
    }).flat();
    if (rng.below(5) === 0) continue; // It is lost.
    for (const delta of deltas) single.store.merge(delta, scene.turn);
    const [one, ...more] = writer.store.copies.join(deltas);
    joined.store.merge(one as Uint8Array, scene.turn);
    expect(more).toEqual([]);
    expect(rowsOf(joined)).toEqual(rowsOf(single));
    expect(joined.store.map.context()).toEqual(single.store.map.context());
  }
  expect(rowsOf(joined)).not.toEqual([]);
});

test("deltas are not joined beyond `maxDeltaRows`", () => {
  const scene = new Scene();
  const { store } = scene.node("a", { maxDeltaRows: 2 });
  const deltas = ["x", "y", "z"].flatMap((key) => {
    return store.mutate({ type: "delete", key, awaited: undefined }, scene.turn) ?? [];
  });
  expect(store.copies.join(deltas)).toHaveLength(3);
});

test.each([
  ["confirms", undefined, "a"],
  ["with a partial copy declines", "lost", undefined],
] as const)("a first replica %s an offer without rows after its search", (_title, gap, answer) => {
  const scene = new Scene();
  const { store, comparison } = scene.node("a", {}, true);
  const empty = store.codec.writeDelta({ context: [], rows: [], floor: 0 });
  expect(store.copies.confirm(empty, scene.turn.now)).toBeUndefined();
  comparison.search.end(scene.turn, 0, gap);
  expect(store.copies.confirm(empty, scene.turn.now)).toBe(answer);
});

test("a counter has a value, and no keys", () => {
  const { scene, node, store } = writerOf(kindOf("counter"));
  scene.write(node, "", 5);
  expect(store.values("")).toEqual([new TextEncoder().encode("5")]);
  expect([...store.keys()]).toEqual([]);
});

test("groups of writes that no longer wait are dropped, and a group with a waiting one stays", () => {
  const awaited = new AwaitedWrites();
  awaited.add({ ticket: 1, copies: 1 });
  const group = awaited.group([1])?.ticket as number;
  for (let ticket = 2; ticket < 3000; ticket++) {
    awaited.add({ ticket, copies: 1 });
    awaited.group([ticket]);
    awaited.delete(ticket);
  }
  expect(awaited["groups"].size).toBeLessThan(1100);
  expect(awaited.confirmed(group, "b")).toEqual([1]);
});
