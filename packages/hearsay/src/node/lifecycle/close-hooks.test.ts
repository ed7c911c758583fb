import { expect, test, vi } from "vitest";
import { CloseHooks } from "./close-hooks.ts";
import type { LibraryHook } from "./close-hooks.ts";

function setUp() {
  const log: string[] = [];
  const hooks = new CloseHooks((what) => log.push(`${what} threw`));
  const add = (name: string, library?: LibraryHook) =>
    hooks.add(name, () => log.push(name), library);
  const close = async (servers?: () => Promise<void>) => {
    for (const { ended } of hooks.endEach(servers)) await ended;
  };
  return { log, hooks, add, close };
}

test.for(["close", "drain"])(
  "in a %s, hooks run once and the latest first, unless another hook removes them",
  async (how) => {
    const { log, hooks, add, close } = setUp();
    add("first");
    hooks.add("remover", add("removed"));
    hooks.add("faulty", () => Promise.reject(new Error("no")));
    add("library", {});
    if (how === "drain") await hooks.endProgramHooks();
    await close();
    const program = ["the end of faulty threw", "first"];
    expect(log).toEqual(how === "drain" ? [...program, "library"] : ["library", ...program]);
  },
);

test.for([true, false])(
  "servers close before an adapter, or else after the program's hooks: %s",
  async (isAdapter) => {
    const { log, add, close } = setUp();
    add("a", {});
    add("b");
    add("c", { isAdapter });
    add("d");
    await close(async () => void log.push("servers"));
    expect(log.join(" ")).toBe(isAdapter ? "d servers c b a" : "d c b servers a");
  },
);

test("a late hook is drained and runs, unless it is removed at once", async () => {
  const { log, hooks, add, close } = setUp();
  const drain = vi.fn<() => void>();
  add("early", { drain });
  hooks.drain();
  await close();
  add("late", { drain });
  add("removed")();
  expect([log, drain.mock.calls.length]).toEqual([["early"], 2]);
  await Promise.resolve();
  expect(log).toEqual(["early", "late"]);
});

test("close takes over from a drain, and first waits for the hook that is running", async () => {
  const { log, hooks, add } = setUp();
  add("older");
  hooks.add("running", () => {});
  const drains = [hooks.endProgramHooks(), hooks.endProgramHooks()];
  expect(hooks.endEach().next().value).toMatchObject({ name: 'part "running"' });
  await Promise.all(drains);
  expect(log).toEqual([]);
});

test("an exit must wait for the program's hooks, and for the library's hooks that have work", async () => {
  const { hooks, add } = setUp();
  const state = () => [hooks.unfinished, hooks.hasProgramHooks, hooks.hasClients];
  add("idle", { hasWork: () => false, hasClients: () => false });
  expect(state()).toEqual([undefined, false, false]);
  add("own");
  expect(state()).toEqual(["own", true, false]);
  const ended = hooks.endProgramHooks();
  expect(state()).toEqual(["own", true, false]);
  await ended;
  add("busy", { hasWork: () => true, hasClients: () => true });
  expect(state()).toEqual(["busy", false, true]);
});

test.for([
  ["", () => {}],
  [7, () => {}],
  ["name", "text"],
])("a hook needs a name and a function: %#", ([name, end]) => {
  expect(() => setUp().hooks.add(name as never, end as never)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION" }),
  );
});

test("a hook that the program adds after one drain runs in the next drain", async () => {
  const { log, hooks, add } = setUp();
  await hooks.endProgramHooks();
  add("later");
  await hooks.endProgramHooks();
  expect(log).toEqual(["later"]);
});

test("hooks run one at a time, also if the drain is repeated", async () => {
  const { log, hooks, add } = setUp();
  add("older");
  hooks.add("stuck", () => new Promise(() => {}));
  void hooks.endProgramHooks();
  await hooks.endProgramHooks();
  await new Promise((resolve) => setImmediate(resolve));
  expect([log, hooks.unfinished]).toEqual([[], "stuck"]);
});

test("servers close before the first of several adapters, which are not drained without a drain", async () => {
  const { log, add, close } = setUp();
  for (const name of ["a", "b"]) add(name, { isAdapter: true, drain: () => log.push("drain") });
  await close(async () => void log.push("servers"));
  expect(log).toEqual(["servers", "b", "a"]);
});

test("a library hook that declares neither work nor clients delays no exit", () => {
  const { hooks, add } = setUp();
  add("plain", {});
  expect([hooks.unfinished, hooks.hasClients]).toEqual([undefined, false]);
});
