import { describe, expect, test } from "vitest";
import { PINNED } from "../../crdt/index.ts";
import type { Delta } from "../../crdt/index.ts";
import { KINDS } from "./kinds/kinds.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import { MapMemory, MIN_WRITERS } from "./map-budget.ts";
import { indexMapSnapshot, readMapSnapshot, writeMapSnapshot } from "./map-snapshot.ts";
import { hasCheckpoint } from "./map-store.ts";
import { rowsOf, Scene } from "./test/scene.ts";
import type { Heap, Node } from "./test/scene.ts";

/** An eighth of the limit has room for this many writers of 320 bytes. */
const heapFor = (writers: number): Heap => ({
  maxBytes: 8 * 320 * writers,
  memory: new MapMemory(),
});

const writersOf = ({ store }: Node): string[] =>
  store.map.seenWithin(Infinity).flatMap(([name]) => (name.startsWith(PINNED) ? [] : [name]));

const reportsOf = ({ events }: Scene): number =>
  events.filter(({ type }) => type === "mapUnjudged").length;

const keysOf = ({ store }: Node): string[] => [...store.keys()].sort();

const snapshotOf = ({ store }: Node): Delta<unknown> =>
  readMapSnapshot(store, Buffer.concat([...writeMapSnapshot(store, 0)])).saved;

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
    expect(reportsOf(scene)).toBe(0);
  });

  test("a reopened store continues as the same writer", () => {
    const scene = new Scene(kind);
    const ann = scene.node("ann");
    let bob = scene.node("bob");
    for (let i = 0; i < 6; i++) {
      scene.compare(bob, ann);
      if (i !== 2) scene.write(bob, `key ${i}`);
      scene.compare(bob, ann);
      bob = scene.reopened(bob, `bob ${i}`);
    }
    expect(ann.store.map.context()).toEqual([["bob", [1, 5]]]);
  });

  test("a reopened store that writes before its first copy repeats no number", () => {
    const scene = new Scene(kind);
    const [ann, bob] = [scene.node("ann"), scene.node("bob")];
    scene.write(bob, "first");
    scene.compare(bob, ann);
    scene.pass(3, ann);
    const again = scene.reopened(bob, "again");
    scene.write(again, "second");
    expect(again.store.map.hasSeen("bob", 1)).toBe(false);
    const second = kind.label === "last-writer-wins" ? "second bob 2" : "second again 1";
    scene.compare(again, ann);
    expect(rowsOf(ann)).toEqual(["first bob 1", second]);
  });

  /** Ann deletes a key that the other replica has, and then forgets its tombstone. */
  function afterDeletion(writers: number, heap = heapFor(20)): [Scene, ann: Node, away: Node] {
    const scene = new Scene(kind);
    const [ann, away] = [scene.node("ann", {}, false, heap), scene.node("away")];
    scene.write(away, "old");
    scene.compare(ann, away);
    scene.delete(ann, "old");
    deploy(scene, 1, ann);
    ann.store.map.noteSeen(Array.from({ length: writers }, (_none, i) => [`earlier ${i}`, [1, 1]]));
    scene.pass(3, ann);
    return [scene, ann, away];
  }

  test("a value that may have been deleted is kept and reported", () => {
    const [scene, ann, away] = afterDeletion(30);
    for (let i = 0; i < 2; i++) scene.compare(away, ann);
    expect([keysOf(ann), reportsOf(scene)]).toEqual([["old", "version"], 1]);
  });

  test.each([
    ["forgotten by its source", 30, 20],
    ["omitted from the copy", 600, 1000],
  ])("a new replica reports the old snapshot of a writer that was %s", (_how, writers, room) => {
    const [scene, ann, away] = afterDeletion(writers, heapFor(room));
    const restarted = scene.node("restarted", {}, true);
    scene.compare(restarted, ann);
    expect(reportsOf(scene)).toBe(0);
    scene.load(restarted, snapshotOf(away));
    expect([keysOf(restarted), reportsOf(scene)]).toEqual([["old", "version"], 1]);
  });

  test("a newer snapshot reports the values of an old snapshot that was loaded first", () => {
    const [scene, ann, away] = afterDeletion(30);
    const restarted = scene.node("restarted", {}, true);
    scene.compare(restarted, away);
    scene.load(restarted, snapshotOf(ann));
    expect([keysOf(restarted), reportsOf(scene)]).toEqual([["old", "version"], 1]);
  });

  test("a write after the last forgotten deletion is not reported, however old it is", () => {
    const [scene, ann] = afterDeletion(30);
    const bob = scene.node("bob");
    scene.write(bob, "only copy");
    scene.pass(3, ann);
    deploy(scene, 2, ann);
    scene.compare(bob, ann);
    expect([keysOf(ann), reportsOf(scene)]).toEqual([["only copy", "version"], 0]);
  });

  test("a short partition is not reported, although tombstones are removed early", () => {
    const [scene, ann] = afterDeletion(30);
    const bob = scene.node("bob");
    scene.write(bob, "before");
    scene.compare(bob, ann);
    scene.write(bob, "during");
    deploy(scene, 5, ann);
    scene.delete(ann, "version");
    scene.now += 60_000;
    ann.store.forget(scene.turn, scene.turn.wallMs);
    expect(ann.store.map.tombstones).toBe(0);
    ann.store.takeRows(bob.store.map.rowsAt("during"), scene.turn);
    expect([keysOf(ann), reportsOf(scene)]).toEqual([["before", "during"], 0]);
  });

  test("copies and restarts of a map with too many writers are not reported", () => {
    const [scene, ann] = afterDeletion(200, heapFor(150));
    for (let i = 0; i < 200; i++) {
      const writer = scene.node(`writer ${i}`);
      scene.write(writer, `key ${i}`);
      ann.store.take(writer.store.map.delta(), scene.turn);
    }
    scene.delete(ann, "version");
    scene.pass(3, ann);
    const start = (name: string): Node => scene.node(name, {}, true, heapFor(150));
    const [copy, alone, second] = [start("copy"), start("alone"), start("second")];
    scene.compare(copy, ann);
    scene.load(alone, snapshotOf(ann));
    scene.compare(second, alone);
    scene.load(second, snapshotOf(copy));
    scene.compare(second, ann);
    expect([keysOf(second).length, reportsOf(scene)]).toEqual([200, 0]);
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

test("the first write of a replica with a full record leaves its snapshot readable", () => {
  const scene = new Scene();
  const ann = scene.node("ann", { maxReplicas: 8 });
  deploy(scene, 20, ann);
  scene.write(ann, "own");
  const bytes = Buffer.concat([...writeMapSnapshot(ann.store, 0)]);
  const { damage, saved } = readMapSnapshot(ann.store, bytes);
  expect([damage, saved.context.length]).toEqual([undefined, 8]);
});
