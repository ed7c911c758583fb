import { expect, test } from "vitest";
import type { Counted } from "./census.ts";
import { SecondRings } from "./second-rings.ts";

interface Scene {
  /** The addresses of every instance. Unless it is given, `a` is the only seed. */
  readonly addresses?: readonly string[];
  readonly hasDisk?: boolean;
}

/** Three instances serve, and then `a` restarts. The test moves `a`, and `b` and `c` stay together. */
function restart({ addresses = ["a"], hasDisk = false }: Scene = {}) {
  const instance = (name: string): Counted => ({
    name,
    memory: { isLost: false, isVolatile: !hasDisk },
  });
  const [old, b, c] = [instance("a"), instance("b"), instance("c")];
  const a = hasDisk ? { ...old } : instance("a");
  const state = {
    now: 0,
    isPartitioned: false,
    isOtherFault: false,
    sees: false,
    serves: false,
    follows: false,
    voters: ["a"],
  };
  const running = [old, b, c];
  const rings = new SecondRings<Counted>({
    rings: 1,
    now: () => state.now,
    running: () => running,
    addressesOf: () => addresses,
    connects: (...names) => !(state.isPartitioned && names.includes("a")),
    isDisturbed: () => state.isPartitioned || state.isOtherFault,
    sees: (one, other) => state.sees || (one === a) === (other === a),
    follows: () => state.follows,
    ringsOf: (one) => (one !== a || state.serves ? ["job"] : []),
    votersOf: () => state.voters,
  });
  rings.review();
  running[0] = a;
  rings.started(a);
  const run = (ms: number, change: Partial<typeof state> = {}): void => {
    Object.assign(state, change);
    rings.review();
    for (const end = state.now + ms; state.now < end; rings.review()) state.now += 100;
  };
  /** Lets `a` serve, and returns whether it may act beside `b`. */
  const serve = () => (run(0, { serves: true }), rings.between(a, b) !== undefined);
  return { rings, running, run, serve, a, b, c };
}

/** A partition has hidden the restarted instance for 5 s. */
function hiddenRestart() {
  const restarted = restart();
  restarted.run(5000, { isPartitioned: true });
  return restarted;
}

test("a seed that a partition has hidden for 5 s may act beside the others", () => {
  const { rings, serve, b, c } = hiddenRestart();
  expect(serve()).toBe(true);
  expect(rings.between(b, c)).toBeUndefined();
  expect(rings.witnessed().map(({ acted }) => acted)).toEqual([new Set(["job"])]);
});

test.each<[string, Scene, (run: ReturnType<typeof restart>["run"]) => void]>([
  ["it has waited less than 5 s", {}, (run) => run(4900, { isPartitioned: true })],
  ["there was no fault", {}, (run) => run(5000)],
  ["the fault did not separate it from a voter", {}, (run) => run(5000, { isOtherFault: true })],
  ["a voter had 3 s to reach it", {}, (run) => (run(3000), run(5000, { isPartitioned: true }))],
  [
    "it has seen a voter",
    {},
    (run) => (run(100, { sees: true }), run(5000, { sees: false, isPartitioned: true })),
  ],
  [
    "a silent address equals its one member",
    { addresses: ["a", "b"] },
    (run) => run(60_000, { isPartitioned: true }),
  ],
  [
    "the silent voters answer later",
    { addresses: ["a", "b", "c"] },
    (run) => (run(60_000, { isPartitioned: true }), run(100, { isPartitioned: false })),
  ],
  ["its disk has the ring", { hasDisk: true }, (run) => run(5000, { isPartitioned: true })],
  [
    "it follows a leader of the first ring",
    {},
    (run) => (run(5000, { isPartitioned: true }), run(0, { follows: true })),
  ],
  ["it has no seeds, and there was no fault", { addresses: [] }, (run) => run(5000)],
])("a restarted instance has no excuse if %s", (_, scene, play) => {
  const { rings, run, serve } = restart(scene);
  play(run);
  expect(serve()).toBe(false);
  expect(rings.since(0, "job")).toBeUndefined();
});

test("the excuse ends 10 s after the rings have met, and covers nothing acknowledged later", () => {
  const { rings, run, serve, a, b } = hiddenRestart();
  serve();
  run(9900, { sees: true, isPartitioned: false });
  expect(rings.between(a, b)).toBeDefined();
  run(100);
  expect(rings.between(a, b)).toBeUndefined();
  expect(rings.since(15_000, "job")).toBeDefined();
  expect(rings.since(15_001, "job")).toBeUndefined();
});

test("no report is due if the second ring has exited before the meeting", () => {
  const { rings, running, serve } = hiddenRestart();
  serve();
  running.shift();
  expect(rings.witnessed()).toEqual([]);
});

test.each([
  [["a"], ["job"]],
  [["b", "c", "a"], []],
])("if a restarted instance lists the voters %j, reports are due for %j", (voters, due) => {
  const { rings, run, serve } = hiddenRestart();
  run(0, { voters });
  serve();
  expect(rings.witnessed().map(({ acted }) => acted)).toEqual([new Set(due)]);
});

test("a second ring excuses no loss in a ring that the other instances never had", () => {
  const { rings, serve } = hiddenRestart();
  serve();
  expect(rings.since(0, "job")).toBeDefined();
  expect(rings.since(0, "work")).toBeUndefined();
});

test.each([
  [[], []],
  [["b", "c"], ["job"]],
])("if the others have yielded and list the voters %j, reports are due for %j", (voters, due) => {
  const { rings, run, serve, b, c } = hiddenRestart();
  for (const one of [b, c]) rings.yielded(one, "job");
  run(0, { voters });
  run(0, { voters: [] });
  serve();
  expect(rings.witnessed().map(({ acted }) => acted)).toEqual([new Set(due)]);
});
