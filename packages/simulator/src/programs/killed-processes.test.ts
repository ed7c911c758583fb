/** What remains of a process that the simulator kills. */
import { describe, expect, test, vi } from "vitest";
import { Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import { createGossip } from "../../../hearsay/src/entry/gossip.ts";
import type { GossipNode } from "../../../hearsay/src/gossip/node/api/gossip.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { runTrial } from "../campaign/trial.ts";
import { Timeline } from "../time/timeline.ts";
import { VirtualCluster } from "./virtual-cluster.ts";
import { VirtualDisk } from "./virtual-disk.ts";
import type { VirtualPlatform } from "./virtual-platform.ts";

test("a write that is under way leaves the old file, and never settles", async () => {
  const timeline = new Timeline();
  const disk = new VirtualDisk(timeline, new Sfc32(1), () => {});
  const user = { isEnded: false, take: (task: () => void) => void (user.isEnded || task()) };
  const before = new Map([["data/m", Uint8Array.of(1)]]);
  disk.replace(before);
  const settled = vi.fn<() => void>();
  void disk
    .directory("data", user)
    .write("m", [Uint8Array.of(2)])
    .finally(settled);
  user.isEnded = true;
  disk.release(user);
  expect(timeline.step()).toBe(true);
  await Promise.resolve();
  expect(settled).not.toHaveBeenCalled();
  expect(disk.copy()).toEqual(before);
});

test("its timers never ring, and can still be cancelled", async () => {
  const cluster = new VirtualCluster();
  const platforms: VirtualPlatform[] = [];
  await cluster.launch({ name: "a" }, (_, platform) => platforms.push(platform));
  const platform = platforms[0] as VirtualPlatform;
  const ring = vi.fn<() => void>();
  const cancels = [platform.setTimeout(ring, 10)];
  await cluster.kill("a");
  cancels.push(platform.setTimeout(ring, 10));
  await cluster.sleep("1s");
  for (const cancel of cancels) cancel();
  expect(ring).not.toHaveBeenCalled();
});

const MAJORITY = { policy: "majority" } as const;

async function readAll(items: AsyncIterable<unknown>) {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Starts work of every kind on `node`, and notes each piece of code that runs when the work ends. */
function startWork(node: HearsayNode, note: (what: string) => void) {
  const hold = (what: string, signal: AbortSignal) =>
    new Promise<void>((end) => signal.addEventListener("abort", () => end(note(what))));
  const settled = (what: string, call: Promise<unknown>) =>
    void call.catch(() => {}).finally(() => note(what));
  node.on("trouble", () => note("trouble"));
  node.onClose("hook", () => note("hook"));
  node.map("m").watch(() => note("watcher"));
  node.handle("slow", (_, { signal }) => hold("handler", signal));
  node.single("job", ({ signal }) => hold("job", signal));
  settled(
    "lock call",
    node.lock("l", ({ signal }) => hold("lock", signal), MAJORITY),
  );
  settled("request", node.requestTo("a", "slow", 0, { timeoutMs: 60_000 }));
  settled("iterator", readAll(node.topic("t")));
}

describe.each([false, true])("with globals: %s", (globals) => {
  async function working(act: (cluster: VirtualCluster, node: HearsayNode) => Promise<unknown>) {
    await using cluster = new VirtualCluster({ globals });
    const ran: string[] = [];
    const note = (what: string) => void ran.push(what);
    const logger = { debug() {}, info: () => note("log"), warn() {}, error() {} };
    await cluster.run(async () => {
      const node = await cluster.launch({ name: "a", logger }, (own) => startWork(own, note));
      await cluster.sleep("20s");
      ran.length = 0;
      await act(cluster, node);
      await cluster.sleep("2m");
    });
    return ran;
  }

  test("a node that stops runs the program's clean-up", async () => {
    const expected = ["handler", "hook", "iterator", "job", "lock", "lock call", "log", "request"];
    expect(await working((_, node) => node.stop())).toEqual(expect.arrayContaining(expected));
  });

  test.each(["kill", "vanish"] as const)("after %s, none of it runs", async (fault) => {
    const ran = await working(async (cluster, node) => {
      const map = node.map("m");
      await cluster[fault](node);
      await expect(map.set("k", 1)).rejects.toMatchObject({ code: "ERR_STATE" });
      await map.close();
      await node.close();
    });
    expect(ran).toEqual([]);
  });

  test("the test's own calls reject, its iterators end, and its close resolves", async () => {
    await working(async (cluster, node) => {
      const calls = [node.requestTo("a", "slow", 0), node.lock("l", () => {}, MAJORITY)];
      const ends = [readAll(node.topic("t")), node.close()];
      await cluster.kill(node);
      const error = { status: "rejected", reason: { code: "ERR_STATE" } };
      expect(await Promise.allSettled(calls)).toMatchObject([error, error]);
      expect(await Promise.all(ends)).toEqual([[], undefined]);
      expect(node.members()).toEqual([]);
      expect(() => node.address).toThrow("it was stopped");
    });
  });

  test("a listener belongs to the process, even if the test adds and triggers it", async () => {
    const cleanUp = vi.fn<() => void>();
    await working(async (cluster, node) => {
      const map = node.map("own");
      let isCalled = false;
      map.watch(() => {
        isCalled = true;
        return node.requestTo("a", "slow", 0).finally(cleanUp);
      });
      await map.set("k", 1);
      expect(isCalled).toBe(true);
      await cluster.kill(node);
    });
    expect(cleanUp).not.toHaveBeenCalled();
  });
});

test("outside `run`, a call of the test rejects, unless it had finished before the kill", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  await cluster.run(() => node.ready());
  const calls = Promise.allSettled([node.ready(), node.join("10.9.9.9")]);
  await cluster.kill(node);
  expect(await calls).toMatchObject([{ status: "fulfilled" }, { reason: { code: "ERR_STATE" } }]);
});

test("a handler that the test wakes after the kill answers nobody, and throws nothing", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    b.handle("slow", () => cluster.sleep("2s"));
    const request = a.requestTo("b", "slow", 0);
    await cluster.sleep("1s");
    await cluster.kill(b);
    await expect(request).rejects.toMatchObject({ mayHaveRun: true });
    await cluster.sleep("2s");
  });
});

test("a program that kills itself gets no result of an earlier or later call", async () => {
  const cluster = new VirtualCluster();
  const settled = vi.fn<() => void>();
  await cluster.launch({ name: "a" }, (node) => {
    const map = node.map("m");
    void map.set("k", 1).finally(settled);
    void cluster.kill(node);
    void map.set("k", 2).finally(settled);
  });
  await cluster.sleep("1m");
  expect([cluster.nodes, settled.mock.calls]).toEqual([[], []]);
});

test("a gossip node's program stops too, and the test's call rejects", async () => {
  await using cluster = new VirtualCluster({ globals: true });
  const settled = vi.fn<() => void>();
  const made = Promise.withResolvers<GossipNode>();
  cluster.spawn("a", async () => {
    const node = createGossip({ seeds: ["10.9.9.9"] });
    await node.start();
    made.resolve(node);
    await readAll(node.topic("t")).finally(settled);
  });
  await cluster.run(async () => {
    const node = await made.promise;
    const join = node.join("10.9.9.8");
    await cluster.kill("a");
    await expect(join).rejects.toMatchObject({ code: "ERR_STATE" });
    await cluster.sleep("1m");
    expect(node.state).toBe("closed");
  });
  expect(settled).not.toHaveBeenCalled();
});

test("a trial passes although a node is killed while it leaves", async () => {
  const faults = ["cluster a b c seed=1", "pause c", "leave c", "run 100ms", "kill c"];
  const report = await runTrial({}, faults.join("\n"));
  expect([report.phase, report.error]).toEqual(["check", undefined]);
});

test("a job that waits with cluster.sleep does not continue after a kill", async () => {
  await using cluster = new VirtualCluster({ seed: 1 });
  let rounds = 0;
  await cluster.form(["a"], {}, (node) => {
    node.single("job", async ({ signal }) => {
      for (; !signal.aborted && rounds < 100; rounds++) await cluster.sleep("1s");
    });
  });
  await cluster.until(() => rounds === 2);
  await cluster.kill("a");
  await cluster.sleep("10s");
  expect(rounds).toBe(2);
});
