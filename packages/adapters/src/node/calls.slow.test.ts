/** The rules for async context, failing listeners, awaited loops and fake timers, for all adapters, on loopback. */
import { AsyncLocalStorage } from "node:async_hooks";
import { promisify } from "node:util";
import { Hocuspocus } from "@hocuspocus/server";
import type { SessionData } from "express-session";
import { createNode } from "hearsay";
import type { HearsayNode } from "hearsay";
import { ServiceBroker } from "moleculer";
import { Server } from "socket.io";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { LOOPBACK } from "../../../../scripts/gate.mjs";
import { hearsayBus, hearsayDriver } from "../entry/bentocache.ts";
import { createProvider } from "../entry/cacheable.ts";
import { createExpressStore } from "../entry/express-rate-limit.ts";
import { createExpressSessionStore } from "../entry/express-session.ts";
import { createFastifyStore } from "../entry/fastify-rate-limit.ts";
import { createFastifySessionStore } from "../entry/fastify-session.ts";
import { createPubSub } from "../entry/graphql-subscriptions.ts";
import { createEventTarget } from "../entry/graphql-yoga.ts";
import { createExtension } from "../entry/hocuspocus.ts";
import { createKeyvStore } from "../entry/keyv.ts";
import { createTransporter } from "../entry/moleculer.ts";
import { createStorage } from "../entry/nestjs-throttler.ts";
import { createCoordinator } from "../entry/node-cron.ts";
import { createAdapter } from "../entry/socket.io.ts";
import { createDriver } from "../entry/unstorage.ts";
import { SharedTags } from "../next/shared-tags.ts";
import { pointsOf } from "../rate-limit/node-points.ts";
import { connect } from "../socket.io/test/servers.ts";
import { PROCESS } from "./platform.ts";
import { programNode } from "./program-node.ts";

type Call = () => unknown;
/** Adds a listener, and returns the call that triggers it. */
type Listen = (name: string, listener: () => any) => Call | Promise<Call>;

const HOUR_MS = 3_600_000;
const request = new AsyncLocalStorage<string>();
let a: HearsayNode;
let b: HearsayNode;
/** Has no peer, so its calls need no I/O. */
let lone: HearsayNode;
let count = 0;
const unique = (): string => `name${++count}`;

function start(name: string, ...seeds: string[]): Promise<HearsayNode> {
  return request.run("creator of the node", async () => {
    const node = createNode({ ...LOOPBACK, name, seeds });
    await node.start();
    return node;
  });
}

beforeAll(async () => {
  [a, lone] = await Promise.all([start("a"), start("lone")]);
  b = await start("b", a.address);
  await Promise.all([a.ready(), b.ready(), lone.ready()]);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});
afterAll(async () => {
  await Promise.all([a.stop(), b.stop(), lone.stop()]);
  request.disable();
});

function fakeTimers(now: number): void {
  const timers = ["setTimeout", "clearTimeout", "setInterval", "setImmediate"] as const;
  vi.useFakeTimers({
    now,
    toFake: [...timers, "queueMicrotask", "Date", "performance"],
  });
}

function serverOn(node: HearsayNode, key: string): Server {
  return new Server({ adapter: createAdapter(node, { key }) });
}

function session(): SessionData {
  return { cookie: { originalMaxAge: HOUR_MS, expires: new Date(Date.now() + HOUR_MS) } };
}

async function brokerOn(node: HearsayNode, key: string, run?: Call): Promise<ServiceBroker> {
  const transporter = createTransporter(node, { key });
  const broker = new ServiceBroker({
    nodeID: node.name,
    transporter,
    logger: false,
    skipProcessEventRegistration: true,
  });
  if (run !== undefined) broker.createService({ name: "work", actions: { run } });
  await broker.start();
  await broker.waitForServices("work", 0, 10);
  onTestFinished(() => broker.stop());
  return broker;
}

/** The listeners are on the node `a`. */
const LISTENERS: Record<string, Listen> = {
  async "a subscriber of graphql-subscriptions"(key, listener) {
    const pubSub = createPubSub(a, { key });
    void pubSub.subscribe("news", listener);
    return () => pubSub.publish("news", 1);
  },
  "a listener of Yoga"(key, listener) {
    const target = createEventTarget(a, { key });
    target.addEventListener("news", listener);
    return () => target.dispatchEvent({ type: "news" });
  },
  "a listener object of Yoga"(key, handleEvent) {
    const target = createEventTarget(a, { key });
    target.addEventListener("news", { handleEvent });
    return () => target.dispatchEvent({ type: "news" });
  },
  "a watcher of unstorage"(name, listener) {
    const driver = createDriver(a, { name });
    driver.watch(listener);
    return () => driver.setItem("key", unique());
  },
  async "a subscriber of cacheable"(name, handler) {
    const provider = createProvider(a, { name });
    await provider.subscribe("cache:set", { handler });
    return () => provider.publish("cache:set", { id: unique(), data: { key: "key" } });
  },
  async "a subscriber of bentocache"(name, listener) {
    await hearsayBus(a, { name }).factory().subscribe("news", listener);
    const sender = hearsayBus(b, { name }).factory();
    return () => sender.publish("news", unique());
  },
  "a listener of serverSideEmit"(key, listener) {
    serverOn(a, key).on("news", listener);
    const sender = serverOn(b, key);
    return () => sender.serverSideEmit("news");
  },
  "a listener of serverSideEmit in the same process"(key, listener) {
    const adapter = createAdapter(a, { key });
    new Server({ adapter }).on("news", listener);
    const sender = new Server({ adapter });
    return () => sender.serverSideEmit("news");
  },
};

/** The framework calls these, and decides what their errors do. */
const HOOKS: Record<string, Listen> = {
  async "an action of moleculer"(key, listener) {
    const [, broker] = await Promise.all([brokerOn(a, key, listener), brokerOn(b, key)]);
    return () => broker.call("work.run");
  },
  async "a hook of Hocuspocus"(key, listener) {
    const open = (node: HearsayNode, hooks = {}) =>
      new Hocuspocus({ extensions: [createExtension(node, { key }), hooks] }).openDirectConnection(
        "doc",
      );
    const [here, there] = await Promise.all([
      open(a, { onChange: async () => listener() }),
      open(b),
    ]);
    onTestFinished(() => [here, there].forEach(({ document }) => document?.destroy()));
    return () => there.document?.getText().insert(0, "x");
  },
  "a timer of an adapter": (_, listener) => () => PROCESS.setTimeout(listener, 0),
};

/** Two requests trigger a listener at the same time. Resolves with the contexts that the listener has seen. */
async function triggerTwice(listen: Listen, act?: Call): Promise<unknown[]> {
  const seen: unknown[] = [];
  const listener = (): unknown => (seen.push(request.getStore()), act?.());
  const trigger = await request.run("subscriber", () => listen(unique(), listener));
  await Promise.all(["first", "second"].map((id) => request.run(id, trigger)));
  await vi.waitUntil(() => seen.length >= 2);
  return seen;
}

test.each(Object.entries({ ...LISTENERS, ...HOOKS }))(
  "%s sees no call's context",
  async (_, listen) => {
    expect(await triggerTwice(listen)).toEqual([undefined, undefined]);
  },
);

const mistake = new Error("a mistake of the application");
function fail(): never {
  throw mistake;
}

describe.each([
  ["throws", fail],
  ["rejects", async () => fail()],
])("if it %s", (_how, act) => {
  const acknowledgement: Listen = (key, listener) => {
    const io = serverOn(a, key);
    return () => io.serverSideEmit("news", listener);
  };

  test.each(Object.entries({ ...LISTENERS, "an acknowledgement": acknowledgement }))(
    "%s is reported, and is called again",
    async (_, listen) => {
      vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      const causes: unknown[] = [];
      onTestFinished(
        a.on("trouble", ({ error }) => error.code === "ERR_HANDLER" && causes.push(error.cause)),
      );
      await triggerTwice(listen, act);
      await expect.poll(() => causes).toEqual([mistake, mistake]);
    },
  );
});

test("a listener that keeps failing causes one warning, with its stack", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  let troubles = 0;
  onTestFinished(lone.on("trouble", () => troubles++));
  const provider = createProvider(lone, { name: unique() });
  await provider.subscribe("news", { handler: fail });
  for (const id of "12") await provider.publish("news", { id, data: null });
  await vi.waitUntil(() => troubles >= 2);
  expect(warn.mock.calls).toMatchObject([
    [expect.any(String), { code: "ERR_HANDLER", detail: mistake.stack }],
  ]);
});

type WithCallback = (done: (error?: unknown) => void) => unknown;

const CALLBACKS: Record<string, (node: HearsayNode, name: string) => WithCallback[]> = {
  // An id cannot be saved again after its logout, and the tests repeat these calls.
  "express-session"(node, name) {
    const store = createExpressSessionStore(node, { name });
    let id = unique();
    return [
      (done) => store.set(id, session(), done),
      (done) => store.get(id, done),
      (done) => store.touch(id, session(), done),
      (done) => store.all(done),
      (done) => store.length(done),
      (done) => {
        store.destroy(id, done);
        id = unique();
      },
      (done) => store.clear(done),
    ];
  },
  "@fastify/session"(node, name) {
    const store = createFastifySessionStore(node, { name });
    let id = unique();
    return [
      (done) => store.set(id, session(), done),
      (done) => store.get(id, done),
      (done) => store.compareAndSet(id, id, session(), done),
      (done) => {
        store.destroy(id, done);
        id = unique();
      },
    ];
  },
  "@fastify/rate-limit"(node, name) {
    const store = new (createFastifyStore(node, { name }))({ timeWindow: HOUR_MS, max: 5 });
    return (["incr", "read", "decr"] as const).map((method) => (done) => store[method]("ip", done));
  },
  "socket.io"(node, key) {
    const io = serverOn(node, key).on("news", (answer) => answer());
    connect(io);
    return [
      (done) => io.serverSideEmit("news", done),
      (done) => io.timeout(HOUR_MS).emit("news", done),
    ];
  },
};

test.each(Object.entries(CALLBACKS))(
  "the callbacks of %s keep their caller's context",
  async (_, open) => {
    const name = unique();
    const calls = request.run("creator", () => [open(a, name), open(b, name)].flat());
    for (const call of calls) {
      const context = (): Promise<unknown> =>
        new Promise((resolve) => call((error) => resolve(error ?? request.getStore())));
      const ids = ["first", "second"];
      expect(await Promise.all(ids.map((id) => request.run(id, context))), String(call)).toEqual(
        ids,
      );
    }
  },
);

const CALLS: Record<string, (node: HearsayNode, name: string) => Call[]> = {
  Keyv(node, name) {
    const store = createKeyvStore(node, { name });
    return [
      () => store.set("a", "1"),
      () => store.get("a"),
      () => store.has("a"),
      () => store.delete("a"),
      () => store.clear(),
      () => store.ready(),
    ];
  },
  unstorage(node, name) {
    const driver = createDriver(node, { name });
    return [
      () => driver.setItem("a", "1"),
      () => driver.getItem("a"),
      () => driver.getMeta("a"),
      () => driver.getKeys(),
    ];
  },
  bentocache(node, name) {
    const [layer, bus] = [
      hearsayDriver(node, { name }).factory(),
      hearsayBus(node, { name }).factory(),
    ];
    return [() => layer.get("a"), () => layer.pull("a"), () => bus.publish("news", 1)];
  },
  cacheable(node, name) {
    const provider = createProvider(node, { name });
    return [() => provider.publish("news", { id: "1", data: 1 })];
  },
  "express-rate-limit"(node, name) {
    const store = createExpressStore(node, { name });
    return (["increment", "get", "decrement", "resetKey", "resetAll"] as const).map(
      (method) => () => store[method]("ip"),
    );
  },
  "@nestjs/throttler"(node, name) {
    const storage = createStorage(node, { name });
    return [() => storage.increment("ip", HOUR_MS, 5)];
  },
  "rate-limiter-flexible"(node, key) {
    const step = { type: "add", points: 1, windowMs: HOUR_MS } as const;
    return [() => pointsOf(node).points(key, step, true)];
  },
  "graphql-subscriptions"(node, key) {
    const pubSub = createPubSub(node, { key });
    return [
      () => pubSub.publish("news", 1),
      async () => pubSub.unsubscribe(await pubSub.subscribe("news", () => {})),
    ];
  },
  "socket.io's queries"(node, key) {
    const io = serverOn(node, key);
    return [() => io.timeout(HOUR_MS).fetchSockets(), () => io.of("/").adapter.serverCount()];
  },
  "node-cron"(node, key) {
    const coordinator = createCoordinator(node, { key });
    return [() => coordinator.shouldRun("slot")];
  },
  "Next.js"(node, key) {
    const tags = new SharedTags(programNode(node), key, { updateTags: async () => {} });
    return [() => tags.update(["price"])];
  },
};
for (const [adapter, open] of Object.entries(CALLBACKS)) {
  CALLS[adapter] = (node, name) => open(node, name).map((call) => promisify(call));
}

test.each(Object.entries(CALLS))(
  "no loop of calls of %s starves the event loop",
  async (_, open) => {
    for (const [index, call] of open(lone, unique()).entries()) {
      await call();
      // A pause that an earlier call has begun must not count.
      for (let round = 0; round < 3; round++) {
        const iteration = vi.fn<() => void>();
        setImmediate(iteration);
        for (let i = 0; i < 3000 && iteration.mock.calls.length === 0; i++) await call();
        expect(iteration, `call ${index}`).toHaveBeenCalled();
      }
    }
  },
);

test("a pause keeps a store's calls in order, also with its close", async () => {
  const store = createKeyvStore(lone, { name: unique() });
  await store.set("a", "old");
  const reads = Array.from({ length: 2000 }, () => store.get("a"));
  const [, last] = await Promise.all([store.set("a", "new"), store.get("a"), store.close()]);
  expect([...new Set(await Promise.all(reads)), last]).toEqual(["old", "new"]);
});

test.each(Object.entries(CALLS))("%s works with fake timers, and after them", async (_, open) => {
  fakeTimers(0);
  const calls = open(lone, unique());
  for (const call of calls) await call();
  expect(vi.getTimerCount()).toBe(0);
  vi.useRealTimers();
  for (const call of calls) await call();
});

test.each(["2001", "2101"])("a fake date in %s changes no lifetime", async (year) => {
  const limit = createExpressStore(lone, { name: unique() });
  const sessions = createExpressSessionStore(lone, { name: unique() });
  limit.init({ windowMs: HOUR_MS });
  const hoursLeft = async (): Promise<number> =>
    (Number((await limit.increment("ip")).resetTime) - Date.now()) / HOUR_MS;
  fakeTimers(Date.parse(year));
  await promisify(sessions.set).call(sessions, "id", session());
  expect(await hoursLeft()).toBeCloseTo(1, 0);
  vi.useRealTimers();
  expect(await hoursLeft()).toBeCloseTo(1, 0);
  expect(await promisify(sessions.get).call(sessions, "id")).not.toBeNull();
});
