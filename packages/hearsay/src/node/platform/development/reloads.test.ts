/** Which node a module gets when a development server evaluates it again, on loopback. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { LOOPBACK } from "../../../../../../scripts/gate.mjs";
import { createNode, sharedNode } from "../../../entry/index.ts";
import type { HearsayNode } from "../../node.ts";
import type { NodeOptions } from "../../options/node-options.ts";
import { DevServer } from "./test/dev-server.ts";

let server: DevServer;
let nodes: Set<HearsayNode>;

function kept(node: HearsayNode): HearsayNode {
  nodes.add(node);
  return node;
}

beforeEach(() => {
  nodes = new Set();
  server = new DevServer({
    createNode: (options: Partial<NodeOptions>) => kept(createNode({ ...LOOPBACK, ...options })),
    sharedNode: () => kept(sharedNode()),
  });
  vi.stubEnv("NODE_ENV", "development");
  vi.stubEnv("VITEST_POOL_ID", undefined);
  for (const name of ["TMPDIR", "TEMP"]) vi.stubEnv(name, server.folder);
  vi.stubEnv("HEARSAY_DISCOVERY", "local");
  vi.stubEnv("HEARSAY_BIND", LOOPBACK.bind);
  vi.stubGlobal(Symbol.for("hearsay.node"), undefined);
  vi.stubGlobal(Symbol.for("hearsay.reloads"), undefined);
});

afterEach(async () => {
  await Promise.all(Array.from(nodes, (node) => node.stop()));
  server.close();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

/** Loads the module that creates the node. Its options hold a function, which is new each time. */
function loadNode(options = ""): Promise<HearsayNode> {
  const source = `
    const node = createNode({ name: "web", admit: () => true, ${options} });
    await node.start();
    return node;`;
  return server.load("node.js", source);
}

test("a reloaded module gets its node with its maps, and may start it again", async () => {
  const node = await loadNode();
  await node.map("sessions").set("ann", 1);
  expect(await loadNode()).toBe(node);
  expect(await loadNode("/* edited */")).toBe(node);
  expect(node.map("sessions").get("ann")).toBe(1);
  await expect(node.start()).rejects.toMatchObject({ code: "ERR_STATE" });
});

test.each([
  ["in production", "NODE_ENV", "production"],
  ["with HEARSAY_HOT_RELOAD=false", "HEARSAY_HOT_RELOAD", "false"],
  ["with HEARSAY_HOT_RELOAD=0", "HEARSAY_HOT_RELOAD", "0"],
  ["under a test runner", "VITEST_POOL_ID", "1"],
])("%s, each evaluation gets a new node", async (_, variable, value) => {
  vi.stubEnv(variable, value);
  expect(await loadNode()).not.toBe(await loadNode());
});

test("with other options, the old node is closed and a new one runs", async () => {
  const old = await loadNode(`tags: { zone: "a" }`);
  const order: string[] = [];
  old.onClose("the test", () => void order.push("closed"));
  const node = await loadNode(`tags: { zone: "b" }`);
  order.push("started");
  expect(order).toEqual(["closed", "started"]);
  expect(node.members()[0]?.tags.get("zone")).toBe("b");
});

test.each(["close", "leave", "stop"] as const)(
  "after %s(), a reload gets a new node",
  async (end) => {
    const old = await loadNode();
    await old[end]();
    expect(await loadNode()).not.toBe(old);
  },
);

test("a loop creates several nodes, and gets each of them again after a reload", async () => {
  const source = `return ["a", "b"].map((name) => createNode({ name }));`;
  const [a, b] = await server.load<HearsayNode[]>("nodes.js", source);
  const again = await server.load<HearsayNode[]>("nodes.js", source);
  expect([...nodes].map(({ name }) => name)).toEqual(["a", "b"]);
  expect(again[0]).toBe(a);
  expect(again[1]).toBe(b);
});

test("a start-up hook that the framework calls after each reload keeps its node", async () => {
  const start = async (edit: string): Promise<HearsayNode> => {
    const source = `return () => createNode({ name: "web" }); // ${edit}`;
    const hook = await server.load<() => HearsayNode>("hooks.js", source);
    return hook();
  };
  expect(await start("first")).toBe(await start("second"));
});

test("a reloaded module that only calls sharedNode() loses its handler", async () => {
  const source = `const node = sharedNode(); node.handle("version", () => 1); return node;`;
  const node = await server.load<HearsayNode>("route.js", source);
  await node.ready();
  expect(await node.request("version", "key", null)).toBe(1);
  expect(await server.load("route.js", "return sharedNode();")).toBe(node);
  expect(() => node.handle("version", () => 2)).not.toThrow();
  expect(await node.request("version", "key", null)).toBe(2);
});

test("another value of HEARSAY_HOT_RELOAD is refused", async () => {
  vi.stubEnv("HEARSAY_HOT_RELOAD", "never");
  await expect(loadNode()).rejects.toMatchObject({
    code: "ERR_OPTION",
    option: "HEARSAY_HOT_RELOAD",
  });
});

/** It awaits first, so its caller does not get the context of `createNode`. */
function connect(option = "cluster"): string {
  return `
    async function connect(id) {
      await null;
      const node = createNode({ name: "web", ${option}: id + "-Zq8vN2xK7pLw4Rt9bYc3Hs6Jd1Fg5Ma0" });
      node.onClose("the test", () => log(id + " closed"));
      await node.start();
      return node;
    }`;
}

test.each(["cluster", "secret"])(
  "nodes that differ in %s stay separate with their handlers, in any order",
  async (option) => {
    const load = (ids: string): Promise<HearsayNode[]> => {
      const source = `${connect(option)}
        async function serve(node, id) {
          await null;
          node.handle("id", () => id);
          return node;
        }
        const nodes = [];
        for (const id of "${ids}") nodes.push(await serve(await connect(id), id));
        return nodes;`;
      return server.load("nodes.js", source);
    };
    for (const ids of ["abc", "abc", "cab"]) {
      const answers = (await load(ids)).map((node) => node.requestTo("web", "id", null));
      expect((await Promise.all(answers)).join("")).toBe(ids);
    }
    expect(nodes.size).toBe(3);
  },
);

test("a function that requests call for several clusters closes no node", async () => {
  const call = await server.load<(id: string) => unknown>(
    "nodes.js",
    `${connect()} return connect;`,
  );
  for (const id of "abccd") await call(id);
  expect(server.logged).toEqual([]);
});

test.each([
  ["closes the old node", "", ["a closed"]],
  ["keeps a node that the module may have cached", "globalThis;", []],
])("an edit of the cluster %s", async (_, code, logged) => {
  for (const id of "ab")
    await server.load("node.js", `${connect()} ${code} await connect("${id}");`);
  expect(server.logged).toEqual(logged);
});
