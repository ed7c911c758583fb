/** Comparisons whose messages have few rows, as those of agents. */
import { expect, test } from "vitest";
import { rowsOf, Scene } from "./test/scene.ts";
import type { Node } from "./test/scene.ts";

const KEYS = 2000;
const MAX_ROWS = 64;

/** Compares to the end. `limits` are the rows of `from` and of `to`. Returns the messages, and the most rows that one brought. */
function compare(scene: Scene, from: Node, to: Node, limits = [MAX_ROWS, MAX_ROWS]) {
  const turnOf = (side: number) => ({ ...scene.turn, maxRows: limits[side] as number });
  const figures = { steps: 0, rows: 0, bytes: 0 };
  let payload: Uint8Array | undefined = from.comparison.begin(turnOf(0));
  for (let step = 1; payload !== undefined && step < 1024; step++) {
    const side = step % 2;
    figures.steps = step;
    figures.bytes += payload.length;
    scene.events.length = 0;
    payload = (side === 1 ? to : from).comparison.answer(payload, turnOf(side));
    const changes = scene.events.flatMap((event) => ("changes" in event ? event.changes : []));
    figures.rows = Math.max(figures.rows, changes.length);
  }
  expect(payload).toBeUndefined();
  expect(rowsOf(to)).toEqual(rowsOf(from));
  return figures;
}

function holderAndNewcomer(): readonly [Scene, Node, Node] {
  const scene = new Scene(undefined, 256 << 10);
  const [ann, bob] = [scene.node("ann"), scene.node("bob")];
  for (let i = 0; i < KEYS; i++) scene.write(ann, `key ${i}`, 1);
  return [scene, ann, bob];
}

test("a newcomer gets a map in messages of the allowed rows, one in each round trip", () => {
  const [scene, ann, bob] = holderAndNewcomer();
  const { steps, rows } = compare(scene, bob, ann);
  expect([rows, bob.store.synchronizedWith]).toEqual([MAX_ROWS, "ann"]);
  expect(steps).toBeLessThan((2.5 * KEYS) / MAX_ROWS);
});

test.each([
  [MAX_ROWS, MAX_ROWS],
  [MAX_ROWS, Infinity],
  [Infinity, MAX_ROWS],
])("replicas that differ in half of their rows, with limits %d and %d, agree", (...limits) => {
  const [scene, ann, bob] = holderAndNewcomer();
  const copy = compare(scene, bob, ann);
  scene.now++;
  for (let i = 0; i < KEYS; i += 2) scene.write(i % 4 === 0 ? ann : bob, `key ${i}`, 1);
  const { rows, bytes } = compare(scene, bob, ann, limits);
  expect(rows).toBeLessThanOrEqual(Math.max(...limits));
  // Sums and versions are not repeated for each message.
  expect(bytes).toBeLessThan(5 * copy.bytes);
});
