/** The first copy of a large map, in the order of its table. */
import { expect, test } from "vitest";
import { LARGE_STORE_ITEMS } from "../../anti-entropy/index.ts";
import { Sfc32 } from "../../../core/kernel/index.ts";
import { Connection, MAX_ROWS } from "./test/connection.ts";
import { Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const KEYS = Array.from({ length: LARGE_STORE_ITEMS + 500 }, (_, i) => `key ${i}`);

function largeCopy(limits = {}) {
  const scene = new Scene();
  const [source, copy] = [scene.node("source"), scene.node("copy", limits, true)];
  for (const key of KEYS) scene.write(source, key, 1);
  copy.store.expect(KEYS.length);
  return { scene, source, copy, connection: new Connection(scene, copy, source) };
}

const totalOf = ({ store }: Node) => store.index.tree.total;

test("rows arrive in order, the newcomer's rows return, and only the last row completes the copy", () => {
  const { scene, source, copy, connection } = largeCopy();
  const own = Array.from({ length: 100 }, (_, i) => `own ${i}`);
  for (const key of own) scene.write(copy, key);
  let { size } = copy.store;
  connection.run(100, () => {
    expect(copy.store.size - size).toBeLessThanOrEqual(MAX_ROWS);
    size = copy.store.size;
    if (copy.store.isSynchronized) expect(size).toBe(own.length + KEYS.length);
  });
  expect([...copy.store.keys()]).toEqual([...own, ...KEYS]);
  expect([copy.store.isSynchronized, totalOf(copy)]).toEqual([true, totalOf(source)]);
});

test("late in a copy, a message has four times the usual rows", () => {
  const { source, copy, connection } = largeCopy();
  connection.run(4);
  connection.step = 100;
  let [{ size }, most] = [copy.store, 0];
  connection.run(100, () => {
    most = Math.max(most, copy.store.size - size);
    size = copy.store.size;
  });
  expect([most, totalOf(copy)]).toEqual([4 * MAX_ROWS, totalOf(source)]);
});

test("no key is missed while keys are rewritten, moved and added", () => {
  const { scene, source, copy, connection } = largeCopy();
  const rng = new Sfc32(1);
  connection.run(100, () => {
    for (let i = 0; i < 8; i++) {
      const key = `key ${rng.below(2 * KEYS.length)}`;
      if (i % 2 === 0) scene.delete(source, key);
      scene.write(source, key, 2);
    }
  });
  expect(copy.store.isSynchronized).toBe(true);
  expect(KEYS.filter((key) => copy.store.values(key).length === 0)).toEqual([]);
});

test("a copy ends although its source moves keys faster than it sends them", () => {
  const { scene, source, copy, connection } = largeCopy();
  const busy = KEYS.slice(0, 100);
  for (let steps = 0; !copy.store.isSynchronized; steps++) {
    expect(steps).toBeLessThan(2000);
    for (const key of busy) {
      scene.delete(source, key);
      scene.write(source, key, 1);
    }
    connection.deliver(1);
    connection.deliver(0);
  }
  expect(copy.store.size).toBe(KEYS.length);
});

test("after an interruption, the next comparison completes the copy", () => {
  const { scene, source, copy, connection } = largeCopy();
  connection.run(8);
  expect([copy.store.size > 4000, copy.store.isSynchronized]).toEqual([true, false]);
  scene.now += 2000;
  new Connection(scene, copy, source).run();
  expect([copy.store.isSynchronized, totalOf(copy)]).toEqual([true, totalOf(source)]);
});

test("a map that fills up during the copy is not complete", () => {
  const { copy, connection } = largeCopy({ maxEntries: 100 });
  connection.run();
  expect([copy.store.size, copy.store.isSynchronized, connection.hasEnded]).toEqual([
    200,
    false,
    true,
  ]);
});

test("a restored source sends the same messages", () => {
  const { scene, source, connection } = largeCopy();
  for (const key of KEYS.slice(0, 50)) scene.delete(source, key);
  scene.pass(3, source);
  expect(source.store.map.tombstones).toBe(0);
  connection.run(4);
  const restored = scene.node("source");
  restored.store.restore(structuredClone(source.store.save()));
  const [sent, again] = [source, restored].map(({ comparison }) =>
    comparison.answerOrdered(connection.queues[1][0]!, scene.turn, 2),
  );
  expect(sent).toHaveLength(2);
  expect(again).toEqual(sent);
});

test("the source continues no new comparison with the receiver until the copy is silent", () => {
  const { scene, source, copy, connection } = largeCopy();
  const replies = [copy, scene.node("other")].map(({ comparison }) =>
    comparison.answer(source.comparison.begin(scene.turn), scene.turn),
  );
  const answered = () =>
    replies.map(
      (reply) => source.comparison.answer(reply!, { ...scene.turn, step: 1 }) !== undefined,
    );
  connection.run(4);
  expect(answered()).toEqual([false, true]);
  scene.now += 1500;
  expect(answered()).toEqual([true, true]);
});
