/** From which neighbour a new replica fetches its first copy. */
import { expect, test } from "vitest";
import { ScriptedRelay } from "./test/scripted-relay.ts";
import { READY } from "./wire.ts";

const SMALL = { hasSource: true };
const LARGE = { hasSource: true, isLarge: true };

/** The neighbours x and y are in other zones. */
const newcomer = () => new ScriptedRelay({ remote: "xy", intervalMs: 1000 }).use().join("abxy");

test("one neighbour is asked at a time, for a second, and those in the own zone first", () => {
  const node = newcomer().status("axb", READY, SMALL).run(3100);
  expect(node.takeLines("comparison")).toEqual([
    "a: comparison",
    "b: comparison",
    "x: comparison",
    "a: comparison",
  ]);
});

test("the next neighbour is asked in the next review if the source is lost", () => {
  const node = newcomer().status("ab", READY, SMALL).lose("a");
  expect(node.run(25).timeline("comparison")).toEqual([
    "a: comparison at 0",
    "b: comparison at 25",
  ]);
});

test("a source that answers is the only one", () => {
  const node = newcomer().status("ab", READY, SMALL);
  const keys = Array.from({ length: 100 }, (_, i) => `k${i}`);
  const afterDelay = () => (node.run(900), false);
  node.serve(node.replica("a", keys, 5000), afterDelay);
  expect(
    node.timeline("comparison").filter((comparison) => !comparison.endsWith(` at ${node.now}`)),
  ).toEqual([]);
  expect(node.keys).toHaveLength(100);
  expect(node.now).toBeGreaterThan(1000);
});

test("a source is not replaced while its bytes arrive", () => {
  const node = newcomer().status("ab", READY, SMALL).clear();
  node.isReceiving = true;
  node.run(10_000).isReceiving = false;
  expect(node.takeLines("comparison")).toEqual([]);
  expect(node.run(1100).takeLines("comparison")).toEqual(["b: comparison"]);
});

test("a late answer of an abandoned source lengthens the wait for the next source", () => {
  const node = newcomer().status("abx", READY, SMALL).run(1500).clear();
  node.receive("a", { type: "comparison", parts: [{ store: "map", step: 1, payload: undefined }] });
  expect(node.run(3900).takeLines("comparison")).toEqual([]);
  expect(node.run(200).takeLines("comparison")).toEqual(["x: comparison"]);
});

test("a small map comes from another zone at once", () => {
  expect(newcomer().status("x", READY, SMALL).takeLines("comparison")).toEqual(["x: comparison"]);
});

test("a large map waits for a source in the own zone, for at most 2.5 s", () => {
  const lucky = newcomer().status("x", READY, LARGE).run(2000).status("a", READY, LARGE);
  expect(lucky.timeline("comparison")).toEqual(["a: comparison at 2000"]);
  const node = newcomer().status("x", READY, LARGE).run(2400);
  expect(node.takeLines("comparison")).toEqual([]);
  expect(node.run(200).takeLines("comparison")).toEqual(["x: comparison"]);
});

test.for([{ hasSource: true, isPartial: true }, { hasSource: false }])(
  "a complete copy in another zone comes before a local replica with %j",
  (local) => {
    const node = newcomer().status("y", READY, SMALL).status("a", READY, local);
    node.status("x", READY, SMALL).lose("y").run(25);
    expect(node.takeLines("comparison")).toEqual(["y: comparison", "x: comparison"]);
  },
);

test("a complete copy replaces a partial source at once", () => {
  const node = newcomer().status("a", READY, { ...SMALL, isPartial: true });
  expect(node.status("x", READY, SMALL).takeLines("comparison")).toEqual([
    "a: comparison",
    "x: comparison",
  ]);
});

test("a ready node begins no round with a neighbour that chooses its source", () => {
  const node = new ScriptedRelay({ intervalMs: 1000 }).create().set("k").join("a");
  expect(node.status("a", 1, SMALL).run(3000).takeLines("comparison")).toEqual([]);
});

test("a node tells a new neighbour whether its map has more than 256 KiB", () => {
  const node = new ScriptedRelay().create();
  const areLarge = ["a", "b"].map((name) => {
    for (const key of "123") node.set(name + key, { value: new Uint8Array(60_000) });
    return node.run(1000).join(name).takeSent("status", name)[0]?.replicas[0]?.isLarge;
  });
  expect(areLarge).toEqual([undefined, true]);
});
