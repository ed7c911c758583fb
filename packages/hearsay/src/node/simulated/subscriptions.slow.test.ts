import { getEventListeners } from "node:events";
import { describe, expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";
import type { SubscriptionOptions } from "../../runtime/events/subscriptions.ts";
import type { HearsayNode } from "../node.ts";

/** A way to subscribe, and an action after which a live subscription has called `heard`. */
interface Source {
  add(heard: () => void, options: SubscriptionOptions): Disposable;
  cause(): unknown;
}

const noop = (): void => {};
let count = 0;

function read(items: AsyncIterable<unknown> & Disposable, heard: () => void): Disposable {
  void (async () => {
    for await (const _ of items) heard();
  })();
  return items;
}

const SOURCES: Record<string, (a: HearsayNode, b: HearsayNode, cluster: VirtualCluster) => Source> =
  {
    "node.on": (a, b) => ({
      add: (heard, options) => a.on("message", heard, options),
      cause: () => b.send("a", Uint8Array.of(1)),
    }),
    "node.once": (a, b) => ({
      add: (heard, options) => a.once("message", heard, options),
      cause: () => b.send("a", Uint8Array.of(1)),
    }),
    "node.events": (a, b) => ({
      add: (heard, options) => read(a.events(options), heard),
      cause: () => b.send("a", Uint8Array.of(1)),
    }),
    "node.handle": (a, b) => ({
      add: (heard, options) => a.handle("x", heard, options),
      cause: () => b.requestTo("a", "x").catch(noop),
    }),
    "node.channel": (a, b) => {
      const channel = b.channel("x");
      return {
        add: (message, options) => a.channel("x", { message }, options),
        cause: () => channel.publish(1),
      };
    },
    "topic.subscribe": (a, b) => ({
      add: (heard, options) => a.topic("x").subscribe(heard, options),
      cause: () => b.topic("x").publish(1),
    }),
    "node.subscribe": (a, b) => ({
      add: (heard, options) => a.subscribe("x", heard, { history: false, ...options }),
      cause: () => b.publish("x", 1),
    }),
    "topic.messages": (a, b) => ({
      add: (heard, options) => read(a.topic("x").messages(options), heard),
      cause: () => b.topic("x").publish(1),
    }),
    "map.watch": (a) => ({
      add: (heard, options) => a.map("x").watch(heard, options),
      cause: () => a.map("x").set("key", count++),
    }),
    "map.changes": (a) => ({
      add: (heard, options) => read(a.map("x").changes(options), heard),
      cause: () => a.map("x").set("key", count++),
    }),
    "set.watch": (a) => ({
      add: (heard, options) => a.set("x").watch(heard, options),
      cause: () => a.set("x").add(`${count++}`),
    }),
    "counter.watch": (a) => ({
      add: (heard, options) => a.counter("x").watch(heard, options),
      cause: () => a.counter("x").add(1),
    }),
    "state.watch": (a) => ({
      add: (heard, options) => a.state.watch(heard, options),
      cause: () => a.state.set("key", count++),
    }),
    "state.changes": (a) => ({
      add: (heard, options) => read(a.state.changes(options), heard),
      cause: () => a.state.set("key", count++),
    }),
    "ring.watch": (a, _, cluster) => ({
      add: (heard, options) => a.ring("x").watch(heard, options),
      cause: () => {
        const joiner = cluster.createNode({ name: `c${count++}`, seeds: ["a"] });
        joiner.ring("x");
        return joiner.start();
      },
    }),
    "presence.watch": (a) => ({
      add: (heard, options) => a.presence("x").watch(heard, options),
      cause: () => a.presence("x").track(`${count++}`),
    }),
    "presence.track": (a) => {
      let onPresent = noop;
      return {
        add: (heard, options) => ((onPresent = heard), a.presence("x").track("ann", 1, options)),
        cause: () => a.presence("x").get("ann") && onPresent(),
      };
    },
    "aggregate.subscribe": (a, _, cluster) => {
      const load = a.aggregate("x", () => 1);
      return {
        add: (heard, options) => load.subscribe(heard, options),
        cause: () => load.next().then(() => cluster.sleep(1)),
      };
    },
    "serf.on": (a) => ({
      add: (heard, options) => a.serf.on("event", heard, options),
      cause: () => a.serf.event("x", Uint8Array.of(count++)),
    }),
  };

describe.each(Object.entries(SOURCES))("%s", (_, makeSource) => {
  test("ends with using, with its signal and with its node, and leaves no listener on the signal", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const a = await cluster.launch({ name: "a", serf: {} });
    const b = await cluster.launch({ name: "b", serf: {}, seeds: ["a"] });
    await cluster.run(async () => {
      await b.ready();
      const source = makeSource(a, b, cluster);
      let calls = 0;
      const add = (signal: AbortSignal): Disposable => source.add(() => void calls++, { signal });
      const isLive = async (): Promise<boolean> => {
        await cluster.sleep("1s");
        calls = 0;
        await source.cause();
        await cluster.sleep("1s");
        return calls > 0;
      };
      const lasting = new AbortController().signal;
      {
        using subscription = add(lasting);
        expect(subscription[Symbol.dispose]).toBeTypeOf("function");
        expect(await isLive()).toBe(true);
      }
      expect([await isLive(), getEventListeners(lasting, "abort")]).toEqual([false, []]);

      const controller = new AbortController();
      add(controller.signal);
      controller.abort();
      expect(await isLive()).toBe(false);
      add(controller.signal);
      expect([await isLive(), getEventListeners(controller.signal, "abort")]).toEqual([false, []]);

      add(lasting);
      expect(getEventListeners(lasting, "abort")).toHaveLength(1);
      await a.stop();
      expect(getEventListeners(lasting, "abort")).toEqual([]);
      expect(() => add("soon" as never)).toThrow(/signal: expected an AbortSignal/u);
    });
  });
});

test("a signal is released by off, by the event of once, and by closing the source", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = await cluster.launch({ name: "a" });
  const gossip = cluster.createGossip({ name: "g" });
  const { signal } = new AbortController();
  await cluster.run(async () => {
    const [topic, map, ring] = [node.topic("x"), node.map("x"), node.ring("x")];
    const [channel, load] = [node.channel("x", {}, { signal }), node.aggregate("x", () => 1)];
    for (const source of [topic, load]) source.subscribe(noop, { signal });
    for (const source of [map, ring]) source.watch(noop, { signal });
    node.on("join", noop, { signal });
    node.once("leave", noop, { signal });
    gossip.on("trouble", noop, { signal });
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
    for (const source of [topic, map, ring, channel, load, gossip]) await source.close();
    node.off("join", noop);
    node.dispatchEvent({ type: "leave" });
    expect(getEventListeners(signal, "abort")).toEqual([]);
  });
});

test("a close hook runs unless its signal has aborted", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = await cluster.launch({ name: "a" });
  const [kept, removed] = [new AbortController(), new AbortController()];
  const ran: string[] = [];
  node.onClose("kept", () => ran.push("kept"), { signal: kept.signal });
  node.onClose("removed", () => ran.push("removed"), { signal: removed.signal });
  removed.abort();
  await cluster.run(() => node.close());
  expect(ran).toEqual(["kept"]);
});
