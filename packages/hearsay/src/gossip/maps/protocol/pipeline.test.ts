/** Comparisons with several messages in flight, on a connection that the test controls. */
import { expect, test } from "vitest";
import { MAX_IN_FLIGHT_BYTES } from "../../anti-entropy/index.ts";
import { DecodeError, restoreState, saveState, Sfc32 } from "../../../core/kernel/index.ts";
import { KINDS } from "./kinds/kinds.ts";
import { Connection, MAX_ROWS } from "./test/connection.ts";
import { rowsOf, Scene } from "./test/scene.ts";

function firstCopy(keys = 1000, bytes = 8, limits = {}) {
  const scene = new Scene();
  const [source, copy] = [scene.node("source"), scene.node("copy", limits, true)];
  for (let i = 0; i < keys; i++) scene.write(source, `key ${i}`, bytes);
  return { scene, source, copy, connection: new Connection(scene, copy, source) };
}

test("a copy doubles its messages in each round trip, and is complete only with the last row", () => {
  const { source, copy, connection } = firstCopy(2000);
  let size = 0;
  const trips = connection.run(100, () => {
    expect(copy.store.size - size).toBeLessThanOrEqual(MAX_ROWS);
    size = copy.store.size;
    expect(copy.store.isSynchronized).toBe(size === 2000);
  });
  expect([trips, size, connection.hasEnded]).toEqual([7, 2000, true]);
  expect(copy.store.map.context()).toEqual(source.store.map.context());
  expect(source.store.synchronizedWith).toBe("copy");
});

test("the window limits the bytes in flight, and no row is sent twice if a leaf exceeds a message", () => {
  const { copy, connection } = firstCopy(600, 7000);
  let max = 0;
  connection.run(100, () => {
    max = Math.max(
      max,
      connection.queues[0].reduce((sum, { length }) => sum + length, 0),
    );
  });
  expect(max / MAX_IN_FLIGHT_BYTES).toBeCloseTo(1, 1);
  expect(copy.store.size).toBe(600);
  expect(connection.bytes).toBeLessThan(600 * 7100);
});

test("on a slow link, only a few messages queue up", () => {
  const { scene, copy, connection } = firstCopy(100, 7000);
  let max = 0;
  while (!connection.isQuiet) {
    connection.deliver(1);
    max = Math.max(max, connection.queues[0].length);
    scene.now += 100;
    connection.deliver(0);
  }
  // The window holds what the link delivers in 1.5 round trips and 300 ms.
  expect(max).toBe(5);
  expect(copy.store.isSynchronized).toBe(true);
});

test.each([
  ["lost", (queue: Uint8Array[]) => queue.shift()],
  ["repeated", (queue: Uint8Array[]) => queue.unshift(queue[0]!)],
])("a %s message ends the pipeline, and the next comparison completes the copy", (_, harm) => {
  for (const trips of [1, 2]) {
    const { scene, source, copy, connection } = firstCopy();
    connection.run(trips);
    connection.deliver(1);
    harm(connection.queues[0]);
    connection.run();
    expect([copy.store.isSynchronized, connection.drops[0]]).toEqual([false, "talkInterrupted"]);
    scene.now += 2000;
    new Connection(scene, copy, source).run();
    expect([copy.store.isSynchronized, copy.store.size]).toEqual([true, 1000]);
  }
});

test.each([
  [59_999, true],
  [60_000, false],
])("after %d ms of silence, a pipeline continues: %s", (ms, continues) => {
  const { scene, source, copy, connection } = firstCopy();
  connection.run(2);
  scene.now += ms;
  scene.pass(0, source);
  connection.run();
  expect(copy.store.isSynchronized).toBe(continues);
});

test("a map that fills up during a copy is not complete", () => {
  const { copy, connection } = firstCopy(1000, 8, { maxEntries: 100 });
  connection.run();
  expect([copy.store.size, copy.store.isSynchronized, connection.hasEnded]).toEqual([
    200,
    false,
    true,
  ]);
});

test("a pull takes all rows, gives none, and ends with the last row", () => {
  const { scene, source, copy } = firstCopy();
  scene.write(copy, "own");
  new Connection(scene, copy, source, copy.comparison.pull("source", scene.turn)).run(100, () => {
    expect(copy.comparison.succession.isPulling("source")).toBe(copy.store.size < 1001);
  });
  expect([source.store.size, copy.store.search.hasInherited]).toEqual([1000, true]);
});

test("a saved pipeline continues", () => {
  const { source, copy, connection } = firstCopy();
  connection.run(100, () => {
    for (const { store } of [source, copy]) {
      const saved = structuredClone(saveState(store.transfer));
      store.transfer.prune(Infinity as never);
      restoreState(store.transfer, saved);
    }
  });
  expect([copy.store.isSynchronized, copy.store.size]).toEqual([true, 1000]);
});

test("a truncated message is refused, and the copy is not complete", () => {
  const { copy, connection } = firstCopy();
  connection.run(2);
  connection.deliver(1);
  connection.queues[0][0] = connection.queues[0][0]!.subarray(0, -1);
  expect(() => connection.deliver(0)).toThrow(DecodeError);
  connection.run();
  expect(copy.store.isSynchronized).toBe(false);
});

test("a message keeps the writers of its rows, even more than one byte can number", () => {
  const scene = new Scene();
  const [ann, bob] = [scene.node("ann"), scene.node("bob")];
  const rows = Array.from({ length: 400 }, (_, i) => {
    return {
      key: `${i}`,
      replica: `w${i % 200}`,
      number: 1 + i,
      order: 1,
      value: Uint8Array.of(1),
    };
  });
  ann.store.takeRows(rows, scene.turn);
  scene.compare(bob, ann);
  expect([bob.store.size, rowsOf(bob)]).toEqual([400, rowsOf(ann)]);
});

test.each(KINDS.filter(({ label }) => label !== "counter"))(
  "$label: in any interleaving with writes, a replica is complete only with all earlier keys",
  (kind) => {
    for (let seed = 1; seed <= 4; seed++) {
      const [scene, rng] = [new Scene(kind), new Sfc32(seed)];
      const nodes = [scene.node("ann"), scene.node("bob")] as const;
      const write = (i: number) =>
        scene.write(nodes[rng.below(2)]!, `key ${i}`, i % 40 === 0 ? 7000 : 8);
      for (let i = 0; i < 900; i++) write(i % 700);
      const connection = new Connection(scene, ...nodes);
      while (!connection.isQuiet) {
        scene.now++;
        if (scene.now < 40) write(rng.below(700));
        connection.deliver(rng.below(2) as 0 | 1);
        for (const { store } of nodes) if (store.isSynchronized) expect(store.size).toBe(700);
      }
      expect([...nodes.map(({ store }) => store.isSynchronized), connection.hasEnded]).toEqual([
        true,
        true,
        true,
      ]);
    }
  },
);

test.each([
  [200, 200],
  [2000, 48],
])("of %d rows of 1 KB, the first flight has about %d, in small parts", (keys, rows) => {
  const { scene, source, copy, connection } = firstCopy(keys, 1000);
  connection.run(1);
  const turn = { ...scene.turn, maxRows: 256, maxBytes: 256 << 10 };
  const parts = source.comparison.answerOrdered(connection.queues[1].shift()!, turn, 2)!;
  for (const part of parts) copy.comparison.answerOrdered(part, turn, 2);
  expect(Math.max(...parts.map(({ length }) => length))).toBeLessThan(17_000);
  expect(copy.store.size / rows).toBeCloseTo(1, 0);
});

test("a source answers no second comparison of a peer, until that peer is silent", () => {
  const { scene, source, copy, connection } = firstCopy();
  connection.run(2);
  const isAnswered = () =>
    source.comparison.answer(copy.comparison.begin(scene.turn), scene.turn) !== undefined;
  expect(isAnswered()).toBe(false);
  scene.now += 1500;
  expect(isAnswered()).toBe(true);
});

test("of two concurrent comparisons, both sides keep the first pipeline, whatever the ids", () => {
  const scene = new Scene();
  const source = scene.node("source");
  for (let key = 0; key < 600; key++) scene.write(source, `key ${key}`, 1000);
  for (let i = 0; i < 8; i++) {
    const copy = scene.node(`copy ${i}`);
    const winner = new Connection(scene, source, copy);
    const loser = new Connection(scene, source, copy);
    for (const connection of [winner, loser]) connection.deliver(1);
    // The loser delivers the first rows, in a message that is no part of a pipeline.
    const turn = { ...scene.turn, maxRows: MAX_ROWS, step: 1 };
    loser.queues[1].push(source.comparison.answer(loser.queues[0].shift()!, turn)!);
    loser.deliver(1);
    winner.deliver(0);
    const next = loser.queues[0].shift()!;
    expect(source.comparison.answerOrdered(next, { ...turn, step: 3 }, 2)).toBeUndefined();
    winner.run();
    expect(copy.store.size).toBe(600);
  }
});
