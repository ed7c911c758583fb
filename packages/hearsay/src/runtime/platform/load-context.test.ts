/** Real nodes that are created, started and used inside a request. */
import { AsyncLocalStorage } from "node:async_hooks";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../../../../../scripts/gate.mjs";
import { VirtualDatabase } from "../../../../simulator/src/index.ts";
import { LISTENERS } from "../../node/test/callbacks.ts";
import { createNode } from "../../entry/index.ts";
import type { HearsayNode, NodeOptions } from "../../entry/index.ts";
import { NodeClock } from "./clock.ts";
import { udpTcp } from "./udp-tcp.ts";

const request = new AsyncLocalStorage<string>();
afterAll(() => request.disable());

async function start(options: NodeOptions): Promise<HearsayNode> {
  const node = createNode({ ...LOOPBACK, ...options });
  onTestFinished(() => node.stop());
  await node.start();
  return node;
}

const CALLBACKS: typeof LISTENERS = {
  handler: (node, handler) => (node.handle("own", handler), node.requestTo("a", "own")),
  "handler for a peer": (node, handler, peer) => (
    node.handle("far", handler),
    peer.requestTo("a", "far")
  ),
  "stream handler"(node, handler) {
    node.handle("parts", async function* () {
      yield 1;
      yield handler();
    });
    return node.streamFrom("a", "parts").next();
  },
  trouble(node, listener) {
    node.on("trouble", listener);
    node.aggregate("invalid", () => Number.NaN).close();
  },
  ...LISTENERS,
};

test("no callback sees the context of a call, or what another callback has entered", () =>
  request.run("ann", async () => {
    const aggregates = { intervalMs: 10 };
    const node = await start({ name: "a", aggregates });
    const peer = await start({ name: "b", aggregates });
    await node.join(peer.address);
    const leaks = new Set<string>();
    for (const [kind, trigger] of Object.entries(CALLBACKS)) {
      let hasRun = false;
      const callback = (): void => {
        hasRun = true;
        if (request.getStore() !== undefined) leaks.add(`${kind} sees ${request.getStore()}`);
        request.enterWith(kind);
      };
      await trigger(node, callback, peer);
      await expect.poll(() => hasRun || kind, { interval: 5 }).toBe(true);
      expect(request.getStore()).toBe("ann");
    }
    expect([...leaks]).toEqual([]);
  }));

test("the functions of lock and update keep the context of their own caller", async () => {
  const node = await start({ name: "a" });
  const read = () => request.getStore();
  const serve = async () => [
    await node.lock("l", read, { policy: "majority" }),
    await node.map("m", { policy: "all" }).update("k", read),
    read(),
  ];
  const users = ["ann", "bob", "eve"];
  const seen = await Promise.all(users.map((user) => request.run(user, serve)));
  expect(seen).toEqual(users.map((user) => [user, user, user]));
});

test("the database, discovery, disk, transport, logger and hooks never see a caller", () =>
  request.run("ann", async () => {
    const [called, leaks] = [new Set<string>(), new Set<string>()];
    const note = (name: string): true => {
      called.add(name);
      if (request.getStore() !== undefined) leaks.add(name);
      return true;
    };
    const watched = <T extends object>(label: string, object: T): T =>
      new Proxy(object, {
        get(_, key: string) {
          const value: unknown = Reflect.get(object, key);
          if (typeof value === "object" && value !== null) return watched(key, value);
          if (typeof value !== "function") return value;
          return (...args: unknown[]) => note(`${label}.${key}`) && value.apply(object, args);
        },
      });
    const loopOf = () => ({ take: (task: () => void) => task() });
    const database = new VirtualDatabase({
      adopt() {},
      loopOf,
      wallMs: Date.now,
      setTimeout,
    } as never);
    const options = (name: string): NodeOptions => ({
      name,
      database: {
        name: "watched",
        connect: (cluster) => watched("database", database.connect(cluster)),
      },
      transport: watched("transport", udpTcp({ bind: LOOPBACK.bind })),
      logger: watched("logger", { debug() {}, info() {}, warn() {}, error() {} }),
      maps: {
        snapshots: watched("disk", {
          read: async () => undefined,
          write: async () => {},
          maps: async () => [],
        }),
      },
      admit: () => note("admit"),
    });
    const node = await start(options("a"));
    await node.ready();
    await node.map("durable", { durable: true }).set("k", 1);
    await node.map("durable").latest("k");
    await node.map("plain").set("k", 1);
    await node.ring("ticks").once("tick");
    await node.lock("l", () => {});
    await node.join((await start(options("b"))).address);
    await Promise.all([node.ping("b"), node.seenBy("b"), node.examine()]);
    await node.close();
    expect([...leaks]).toEqual([]);
    const expected = [
      ["rows.write", "rows.read", "arbiter.swap", "database.claimTick"],
      ["discovery.find", "discovery.withdraw", "disk.read", "disk.write"],
      ["transport.bind", "transport.open", "logger.info", "admit"],
    ];
    expect(expected.flat().filter((name) => !called.has(name))).toEqual([]);
  }));

test("the clock calls back outside the context of its caller", () =>
  request.run("ann", async () => {
    const clock = new NodeClock();
    const wake = (callback: () => void) => clock.wake(clock.now(), callback);
    for (const schedule of [wake, clock.soon.bind(clock), clock.afterIo.bind(clock)]) {
      expect(
        await new Promise((resolve) => schedule(() => resolve(request.getStore()))),
      ).toBeUndefined();
    }
  }));
