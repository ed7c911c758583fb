import { describe, expect, test } from "vitest";
import { KINDS } from "./kinds/kinds.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import { MapMemory, MIN_WRITERS } from "./map-budget.ts";
import { indexMapSnapshot, writeMapSnapshot } from "./map-snapshot.ts";
import { hasCheckpoint } from "./map-store.ts";
import { Scene } from "./test/scene.ts";
import type { Heap, Node } from "./test/scene.ts";

/** An eighth of the limit has room for this many writers of 320 bytes. */
const heapFor = (writers: number): Heap => ({
  maxBytes: 8 * 320 * writers,
  memory: new MapMemory(),
});

const writersOf = ({ store }: Node): string[] =>
  store.map.seenWithin(Infinity).map(([writer]) => writer);

let processes = 0;

/** Each of `count` new processes writes one key, and exits. */
function deploy(scene: Scene, count: number, ...replicas: Node[]): void {
  for (let i = 0; i < count; i++) {
    const writer = scene.node(`process ${++processes}`);
    scene.now++;
    writer.store.take(replicas[0]!.store.map.delta(), scene.turn);
    scene.write(writer, "version", 1);
    const rows = writer.store.map.rowsAt("version");
    for (const { store } of replicas) store.takeRows(rows, scene.turn);
  }
}

const WITH_KEYS = KINDS.filter(({ label }) => label !== "counter");

describe.each(WITH_KEYS.map((kind) => [kind.label, kind] as const))("%s", (_, kind) => {
  test("the writers of all maps take at most an eighth of maxBytes", () => {
    const [scene, heap] = [new Scene(kind), heapFor(120)];
    const maps = ["a", "b", "c"].map((name) => scene.node(name, {}, false, heap));
    const counts = (): number[] => maps.map((map) => writersOf(map).length);
    deploy(scene, 150, maps[0]!);
    expect(counts()).toEqual([120, 0, 0]);
    deploy(scene, 60, maps[1]!, maps[2]!);
    deploy(scene, 1, maps[0]!);
    expect(counts()).toEqual([40, 40, 40]);
    expect(writersOf(maps[0]!)).toContain(`process ${processes}`);
  });

  test("a key of a forgotten writer stays deleted when an old replica returns", () => {
    const scene = new Scene(kind);
    const [ann, away] = [scene.node("ann", {}, false, heapFor(20)), scene.node("away")];
    scene.write(away, "old");
    scene.compare(ann, away);
    deploy(scene, 30, ann);
    expect(writersOf(ann)).not.toContain("away");
    scene.delete(ann, "old");
    deploy(scene, 10, ann);
    scene.pass(3, ann);
    expect(ann.store.map.rowsAt("old")).toEqual([]);
    for (let i = 0; i < 2; i++) scene.compare(away, ann);
    expect([[...ann.store.keys()], [...away.store.keys()]]).toEqual([["version"], ["version"]]);
  });
});

test("a closed map leaves its share to the other maps", () => {
  const [scene, heap] = [new Scene(), heapFor(60)];
  const [a, b] = [scene.node("a", {}, false, heap), scene.node("b", {}, false, heap)];
  deploy(scene, 40, a, b);
  b.store.close();
  deploy(scene, 40, a);
  expect(writersOf(a)).toHaveLength(60);
});

test("a map remembers its last writers even without room", () => {
  const scene = new Scene();
  const ann = scene.node("ann", {}, false, heapFor(2));
  deploy(scene, 30, ann);
  expect(writersOf(ann)).toHaveLength(MIN_WRITERS);
});

test("the old writers of a peer with more room do not displace the recent writers", () => {
  const scene = new Scene();
  const [small, large] = [scene.node("small", {}, false, heapFor(20)), scene.node("large")];
  deploy(scene, 50, large, small);
  const recent = writersOf(small);
  scene.pass(1, small, large);
  scene.compare(small, large);
  expect([writersOf(small), writersOf(large).length]).toEqual([recent, 50]);
});

test("a snapshot keeps the order of the writers", () => {
  const scene = new Scene();
  const ann = scene.node("ann");
  for (const name of ["z", "m", "a"]) ann.store.map.noteSeen([[name, [1, 1]]]);
  const bytes = Buffer.concat([...writeMapSnapshot(ann.store, 0)]);
  const steps = indexMapSnapshot(ann.store, bytes, undefined, undefined);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  expect(step.value.context.map(([writer]) => writer)).toEqual(["z", "m", "a"]);
});

test("a checkpoint outlasts any number of writers, and reaches a new replica", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann", { maxReplicas: 8 }), scene.node("bob")];
  ann.store.mutate({ type: "checkpoint", checkpoint: "x.3" }, scene.turn);
  deploy(scene, 20, ann);
  expect(hasCheckpoint(ann.store, "x.3")).toBe(true);
  bob.store.map.noteSeen(ann.store.map.seenWithin(40));
  expect(hasCheckpoint(bob.store, "x.3")).toBe(true);
});

test("a writer with too many gaps for a message does not hide the other writers", () => {
  const { map } = new Scene().node("ann").store;
  const gaps = Array.from({ length: 200 }, (_, i) => 2 * (i >> 1) + 1);
  map.noteSeen([["early", [1, 5]]]);
  map.noteSeen([["scattered", gaps]]);
  expect(map.seenWithin(100)).toEqual([["early", [1, 5]]]);
});

test("a counter remembers the writers of all its sums", () => {
  const scene = new Scene(KINDS.find(({ label }) => label === "counter") as MapKind);
  const ann = scene.node("ann", {}, false, heapFor(20));
  for (let i = 0; i < 30; i++) {
    const writer = scene.node(`process ${i}`);
    scene.write(writer, "", 1);
    ann.store.take(writer.store.map.delta(), scene.turn);
  }
  expect(writersOf(ann)).toHaveLength(30);
});
