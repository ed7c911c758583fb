/** What every promise-returning method has in common. */
import { types } from "node:util";
import { expect, onTestFinished, test, vi } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import * as hearsay from "../../entry/index.ts";
import type { Rings } from "../../coordination/rings/api/rings.ts";
import { readSource } from "../../node/test/source-docs.ts";
import { noop } from "../noop.ts";
import { Calls } from "./calls.ts";
import { SLICE_CALLS } from "./time-slice.ts";

type Node = hearsay.HearsayNode;
const MAJORITY = { policy: "majority" } as const;

function withNode(program: (node: Node, cluster: VirtualCluster) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [node] = await cluster.form(["a"]);
    node.handle("echo", (value) => value);
    await program(node, cluster);
  });
}

const callsOf = (node: Node): Calls => (node.openRings as Rings).host.calls;

function nextIteration(node: Node): { hasRun: boolean } {
  const iteration = { hasRun: false };
  (node.openRings as Rings).clock.afterIo(() => (iteration.hasRun = true));
  return iteration;
}

/** The public methods that return a promise, from the API report, which the gate keeps current. */
function asyncMethods(): [type: string, method: string][] {
  const classes = readSource("../api/hearsay/index.txt").matchAll(
    /^(?:abstract )?class (\w+)([^]*?)^\}$/gm,
  );
  return [...classes]
    .filter(([, type = ""]) => type in hearsay || type === "SharedValue")
    .flatMap(([, type = "", body = ""]) => {
      const lines = body.replaceAll(/\n {4}(?=[ }])/g, "");
      const methods = lines.matchAll(/^ {4}(?:@(?!internal)\w+ )*(\w+)[<(].*\): Promise<.*;$/gm);
      return Array.from(methods, ([, method = ""]): [string, string] => [type, method]);
    });
}

test("every public method that returns a promise passes the boundary", () =>
  withNode(async (node) => {
    const objects: Record<string, object> = {
      Aggregate: node.aggregate("load", () => 1),
      HearsayNode: node,
      HeldLock: await node.acquireLock("lock", MAJORITY),
      NodeSerf: node.serf,
      Presence: node.presence("room"),
      ReliableChannel: node.channel("channel"),
      ReplicatedCounter: node.counter("counter"),
      ReplicatedMap: node.map("map"),
      ReplicatedSet: node.set("set"),
      Ring: node.ring("ring"),
      SerfKeys: node.serf.keys,
      SerfQuery: node.serf.query("query"),
      SharedValue: node.set("shared"),
      SingleJob: node.single("job", noop),
      Topic: node.topic("topic"),
      stream: node.stream("echo", "key"),
      streamFrom: node.streamFrom("a", "echo"),
    };
    const methods = asyncMethods();
    expect(methods.length).toBeGreaterThan(50);
    methods.push(["HeldLock", "release"], ["stream", "next"], ["streamFrom", "next"]);
    const marker = Promise.resolve();
    for (const boundary of ["run", "runClose"] as const) {
      const spy = vi.spyOn(callsOf(node), boundary).mockReturnValue(marker);
      onTestFinished(() => spy.mockRestore());
    }
    const missing = methods.filter(([type, method]) => {
      const object = objects[type] ?? expect.unreachable(`add an object of ${type}`);
      return Reflect.get(object, method).call(object, new Uint8Array(16)) !== marker;
    });
    expect(missing).toEqual([]);
  }));

const LOOPS: Record<string, (node: Node, i: number) => Promise<unknown>> = {
  set: (node, i) => node.map("m").set("k", i),
  publish: (node, i) => node.topic("t").publish(i),
  request: (node) => node.request("echo", "k"),
  ready: (node) => node.ready(),
  "a call that rejects": (node) => node.ping("nobody").catch(noop),
};

test.each(Object.entries(LOOPS))("a loop of %s lets the event loop run", (_, call) =>
  withNode(async (node) => {
    for (let round = 0; round < 2; round++) {
      const iteration = nextIteration(node);
      for (let i = 0; i < SLICE_CALLS; i++) await call(node, i);
      expect(iteration.hasRun).toBe(true);
    }
  }),
);

test("a loop with slow work between its calls waits after a few of them", async () => {
  let [now, done] = [0, 0];
  const calls = new Calls({ now: () => now as never, afterIo: noop });
  void (async () => {
    for (; done < 100; done++, now += 50) await calls.run(noop);
  })();
  for (let i = 0; i < 1000; i++) await undefined;
  expect(done).toBe(8);
});

test("clear() of a large map lets the event loop run before it ends", () =>
  withNode(async (node) => {
    const map = node.map("m");
    for (let i = 0; i < 2 * SLICE_CALLS; i++) await map.set(`${i}`, i);
    let left = 0;
    (node.openRings as Rings).clock.afterIo(() => (left = map.size));
    await map.clear();
    expect(left).toBeGreaterThan(0);
  }));

test("a subscriber that rejects each published trouble event lets the event loop run", () =>
  withNode(async (node, cluster) => {
    const [topic, iteration] = [node.topic("troubles"), nextIteration(node)];
    let count = 0;
    topic.subscribe(() => Promise.reject(new Error("no")));
    node.on("trouble", () => iteration.hasRun || ++count > SLICE_CALLS || topic.publish(1));
    await topic.publish(1);
    await cluster.sleep(1);
    expect(count).toBeLessThan(SLICE_CALLS);
  }));

test("calls beyond a time slice take effect at once, and resolve in order", () =>
  withNode(async (node) => {
    const all = Array.from({ length: SLICE_CALLS + 10 }, (_, i) => i);
    const [received, resolved]: [unknown[], number[]] = [[], []];
    node.topic("t").subscribe(({ value }) => received.push(value));
    const calls = all.map((i) =>
      node
        .topic("t")
        .publish(i)
        .then(() => resolved.push(i)),
    );
    expect(received).toEqual(all);
    await Promise.all(calls);
    expect(resolved).toEqual(all);
  }));

test("calls that wait for the event loop of a killed process settle", () =>
  withNode(async (node, cluster) => {
    const calls = Array.from({ length: SLICE_CALLS }, () => node.topic("t").publish(1));
    cluster.kill("a");
    const outcomes = await Promise.allSettled(calls);
    expect(outcomes.at(-1)).toMatchObject({ reason: { code: "ERR_STATE" } });
  }));

test("callers that fail for one reason each get their own frame", () =>
  withNode(async (node) => {
    node.handle("never", () => new Promise(noop));
    const checkoutRoute = async () => void (await node.requestTo("a", "never"));
    const searchRoute = async () => void (await node.requestTo("a", "never"));
    const errors = Promise.all(
      [checkoutRoute, searchRoute].map((route) => route().catch((e) => e)),
    );
    await node.stop();
    const [first, second] = await errors;
    expect(first.stack.match(/\w+Route/g)).toEqual(["checkoutRoute"]);
    expect(second.stack.match(/\w+Route/g)).toEqual(["searchRoute"]);
    expect(second).toEqual(first);
    expect(types.isNativeError(second) && second instanceof hearsay.HearsayError).toBe(true);
  }));

test("the error of a stream has the frame of its reader", () =>
  withNode(async (node) => {
    async function exportRoute(): Promise<void> {
      for await (const _ of node.stream("unknown", "key")) expect.unreachable();
    }
    expect(await exportRoute().catch(({ stack }) => stack)).toContain("exportRoute");
  }));

test.each([new Error("own"), new hearsay.HearsayError("ERR_STATE", "own")])(
  "the program's own $name stays unchanged",
  (error) =>
    withNode(async (node) => {
      const { stack } = error;
      const signal = AbortSignal.abort(error);
      const fail = (): never => {
        throw error;
      };
      const calls = [
        ...[fail, fail, async () => fail()].flatMap((fn) => [
          node.lock("l", fn, MAJORITY),
          node.map("m", { policy: "all" }).update("k", fn),
          node.map("n", { policy: "all" }).update("k", fn),
        ]),
        node.request("echo", "k", 1, { signal }),
        node.map("m").set("k", 1, { signal }),
      ];
      const outcomes = await Promise.all(calls.map((call) => call.catch((thrown) => thrown)));
      for (const outcome of outcomes) expect(outcome).toBe(error);
      expect(error.stack).toBe(stack);
    }),
);

test("calls are pending until they settle; subscriptions and background work never are", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const [calls, counts] = [callsOf(a), [] as number[]];
    calls.onPendingChange = () => counts.push(calls.pending);
    for (const node of [a, b]) {
      node.presence("room").track(node.name);
      node.single("job", noop);
      void node.events().next();
      void node.topic("t").messages().next();
      void node.map("m").changes().next();
    }
    await b.serf.keys.list();
    await cluster.sleep("5s");
    expect(counts).toEqual([]);
    const both = Promise.allSettled([a.ping("b"), a.requestTo("b", "unknown")]);
    expect(calls.pending).toBe(2);
    await both;
    expect(counts).toEqual([1, 0]);
  });
});

test.each(["throw", "dispose"])("%s cancels the handler of a response stream", (way) =>
  withNode(async (node, cluster) => {
    let hasEnded = false;
    node.handle("count", async function* () {
      try {
        for (let i = 0; ; i++) yield await cluster.sleep(100).then(() => i);
      } finally {
        hasEnded = true;
      }
    });
    const parts = node.streamFrom("a", "count");
    expect(await parts.next()).toEqual({ done: false, value: 0 });
    const error = new Error("the consumer failed");
    const outcome = await (way === "throw"
      ? parts.throw?.(error).catch((thrown: unknown) => thrown)
      : Reflect.get(parts, Symbol.asyncDispose)());
    expect(outcome).toBe(way === "throw" ? error : undefined);
    await cluster.until(() => hasEnded, { within: "1s" });
    expect(await parts.next()).toMatchObject({ done: true });
  }),
);
