/** Which replicas a node with `holdAll` opens, evicts and removes. */
import { expect, test } from "vitest";
import { SteppedClock } from "../../../node/test/stepped-clock.ts";
import { HeldMaps } from "./held-maps.ts";
import { methodSpies, takeArguments } from "./test/port-doubles.ts";

/** Sweeps run each second, so an abandoned replica is removed after three seconds. */
function setUp() {
  const clock = new SteppedClock();
  const maps = new Map<string, ReturnType<typeof replicaOf>>();
  const host = {
    now: clock.now,
    after: clock.after,
    listedStores: ["m"],
    store: (name: string) => maps.get(name)?.contents,
    snapshots: methodSpies("scan", "isNeeded"),
    ...methodSpies("otherReplicas", "declareIdle"),
  };
  const hosted = {
    get: (name: string) => maps.get(name),
    get all() {
      return [...maps.values()];
    },
  };
  const ports = methodSpies("discovered", "isFull", "isPinned", "drop", "open");
  const options = { holdAll: true, config: { forgetAfterMs: 2000 } };
  const held = new HeldMaps({ ...ports, host, hosted, options } as never);
  ports.drop.mockImplementation((name) => maps.delete(name) && held.closed(name));
  const add = (name = "m", state = {}, contents = {}) =>
    maps.set(name, replicaOf(name, state, contents)).get(name)!;
  return { ...ports, clock, host, held, add };
}

function replicaOf(store: string, ownState: object, ownContents: object) {
  const state = { reference: "holdAll", phase: "ready", snapshot: "read", ...ownState };
  const contents = { isEmpty: true, changes: 0, index: { tree: { size: 0 } }, ...ownContents };
  return { store, state, contents, acquire: (reference: string) => (state.reference = reference) };
}

test.for([false, true])(
  "an abandoned replica is removed, and its snapshot stays if it is needed: %s",
  async (isNeeded) => {
    const { clock, held, host, add, drop } = setUp();
    host.snapshots.isNeeded.mockReturnValue(isNeeded);
    add();
    held.start();
    await clock.advance(2999);
    expect(drop).not.toHaveBeenCalled();
    await clock.advance(1);
    expect(drop.mock.calls).toEqual([["m", isNeeded]]);
    expect(host.declareIdle.mock.calls).toEqual([
      ["m", true],
      ["m", false],
    ]);
  },
);

test.for([
  ["is open in the program", { reference: "program" }, {}],
  ["serves a migration", { reference: "migration" }, {}],
  ["still searches", { phase: "searching" }, {}],
  ["cannot read its snapshot", { snapshot: "unreadable" }, {}],
  ["still loads", {}, { isLoading: true }],
  ["has values", {}, { isEmpty: false }],
] as const)("a replica that %s is never removed", async ([, state, contents]) => {
  const { clock, held, add, drop } = setUp();
  add("m", state, contents);
  held.start();
  await clock.advance(10_000);
  expect(drop).not.toHaveBeenCalled();
});

test.for(["a change", "a use elsewhere"])("%s restarts the wait for the removal", async (what) => {
  const { clock, held, host, add, drop } = setUp();
  const { contents } = add();
  held.start();
  await clock.advance(2000);
  if (what === "a change") contents.changes++;
  else host.otherReplicas.mockReturnValueOnce("used");
  await clock.advance(3000);
  expect(drop).not.toHaveBeenCalled();
  await clock.advance(1000);
  expect(drop).toHaveBeenCalledOnce();
});

test.for(["here", "elsewhere"])(
  "a removed replica returns only when it is wanted %s",
  async (where) => {
    const { clock, held, host, add, open, discovered } = setUp();
    host.otherReplicas.mockReturnValue("idle");
    discovered.mockImplementation((name) => held.hold(name, open));
    add();
    held.start();
    await clock.advance(5000);
    held.hold("m", open);
    await clock.advance(2000);
    expect(open).not.toHaveBeenCalled();
    if (where === "here") held.wanted("m");
    else host.otherReplicas.mockReturnValue("used");
    await clock.advance(1000);
    expect(open).toHaveBeenCalledOnce();
    expect(host.declareIdle).toHaveBeenLastCalledWith("m", where === "here");
  },
);

test("for another member's map, a map of tombstones gives way only if no member uses it", () => {
  const { held, host, add, drop, isFull, open } = setUp();
  add("spent", { use: "referenced" }, { heardAt: 1, index: { tree: { size: 1 } } });
  isFull.mockReturnValue(true);
  host.otherReplicas.mockReturnValue("used");
  held.hold("m", open);
  host.otherReplicas.mockReturnValue("idle");
  held.hold("m", open);
  expect(drop).not.toHaveBeenCalled();
  host.otherReplicas.mockImplementation((name) => (name === "m" ? "used" : "idle"));
  held.hold("m", open);
  expect([drop.mock.calls, open.mock.calls.length]).toEqual([[["spent", false]], 1]);
});

test("a full node evicts the held replicas that were silent longest, and keeps their snapshots", async () => {
  const { clock, held, add, drop, isFull } = setUp();
  add("own", { reference: "program" });
  for (const heardAt of [2, 0, 1, 3]) add(`${heardAt}`, {}, { heardAt });
  isFull.mockReturnValue(true);
  await clock.advance(60_002);
  expect(Array.from({ length: 4 }, () => held.freeCapacity())).toEqual([true, true, true, false]);
  expect(drop.mock.calls).toEqual([
    ["0", true],
    ["1", true],
    ["2", true],
  ]);
});

test.for(["found no room", "was closed"])("a map that %s is tried again", async (why) => {
  const { clock, held, open, isFull, discovered } = setUp();
  isFull.mockReturnValue(true);
  if (why === "was closed") held.closed("m");
  else held.hold("m", open);
  await clock.advance(1000);
  expect([open.mock.calls, takeArguments(discovered)]).toEqual([[], ["m"]]);
});

test.for(["never", "while it opens", "later"])(
  "a map is only held until the program asks for it: %s",
  (when) => {
    const { held, add } = setUp();
    held.hold("m", () => {
      add("m", { reference: "program" });
      if (when === "while it opens") held.used("m");
    });
    if (when === "later") held.used("m");
    expect(held.has("m")).toBe(when === "never");
  },
);

test.for([false, true])(
  "a stopped node opens, evicts and removes nothing; a retry was pending: %s",
  async (isPending) => {
    const { clock, held, add, drop, discovered, isFull } = setUp();
    add();
    held.start();
    if (isPending) held.closed("n");
    held.stop();
    held.closed("n");
    isFull.mockReturnValue(true);
    await clock.advance(10_000);
    expect([held.freeCapacity(), drop.mock.calls, discovered.mock.calls]).toEqual([false, [], []]);
  },
);
