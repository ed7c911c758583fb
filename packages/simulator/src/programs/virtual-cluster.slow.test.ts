/** Ordinary programs in virtual time: what a user of `VirtualCluster` relies on. */
import { describe, expect, test } from "vitest";
import { diagnose } from "../../../hearsay/src/cluster/diagnosis/api/index.ts";
import { channel } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import { MemoryNetwork } from "../../../hearsay/src/runtime/host/memory-network.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import type { NodeOptions } from "../../../hearsay/src/node/options/node-options.ts";
import { VirtualCluster } from "./virtual-cluster.ts";

const local = { preset: "local" } as const;

describe("programs", () => {
  test("a write on one side of a partition reaches the other after the repair", async () => {
    const cluster = new VirtualCluster({ seed: 7 });
    const [a, b, c] = await cluster.form(["a", "b", "c"], local);
    cluster.partition([a], [b, c]);
    await a.map("flags").set("dark-mode", true);
    await cluster.sleep("5s");
    expect(b.map("flags").get("dark-mode")).toBeUndefined();
    expect(b.member("a")?.state).toBe("dead");
    cluster.repair();
    await cluster.until(() => c.map("flags").get("dark-mode") === true);
  });

  test("topics, state, counters, aggregates and pings work as on sockets, with loss and keys", async () => {
    const network = { latencyMs: [1, 20], loss: 0.05 } as const;
    const cluster = new VirtualCluster({ seed: 3, network });
    const options = { ...local, encryption: { keys: ["MDEyMzQ1Njc4OWFiY2RlZg=="] } };
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"], options);
      const [a, b, c] = nodes;
      const received: unknown[] = [];
      for (const node of nodes) {
        node.topic("news").subscribe(({ value }) => received.push(value));
        node.aggregate("load", () => (node === a ? 9 : 0));
      }
      await cluster.sleep("5s");
      a.topic("news").publish("hello");
      await b.state.set("role", "database");
      await Promise.all(nodes.map((node) => node.counter("visits").add(1)));
      expect((await a.ping("c")).rttMs).toBeGreaterThan(2);
      await cluster.until(() => received.length >= 2);
      await cluster.until(() => c.state.of("b")?.get("role") === "database");
      await cluster.until(() => c.counter("visits").value === 3);
      await cluster.until(() => Math.round(c.aggregates()[0]?.mean ?? 0) === 3);
    });
  });

  test("a write with a copy survives the death of its node", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    const [a, b, c] = await cluster.form(["a", "b", "c"], local);
    for (const node of [a, b, c]) await cluster.run(() => node.map("orders").ready());
    await cluster.run(() => a.map("orders").set("17", "paid", { copies: 1 }));
    await cluster.kill(a);
    await cluster.until(() => [b, c].every((node) => node.map("orders").get("17") === "paid"));
  });

  test("a rolling restart keeps the map, and a whole restart finds it on the disks", async () => {
    const cluster = new VirtualCluster({ seed: 5 });
    const names = ["a", "b", "c"] as const;
    const options = { ...local, maps: { snapshots: "/var/lib/shop" } };
    await cluster.run(async () => {
      const [a] = await cluster.form(names, options);
      for (let i = 0; i < 20; i++) await a.map("carts").set(`k${i}`, i);
      for (const name of names) {
        await cluster.node(name).stop();
        const node = await cluster.restart(name);
        await node.map("carts").ready();
        expect(node.map("carts").size).toBe(20);
      }
      // Now all at once: what is left is on the disks.
      await cluster.sleep("10s");
      for (const name of names) await cluster.kill(name);
      const again = await Promise.all(names.map((name) => cluster.restart(name)));
      for (const node of again) await node.map("carts").ready();
      await cluster.until(() => again.every((node) => node.map("carts").size === 20));
    });
  });

  test("a process that is replaced at once has streams of its own", async () => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      await cluster.form(["a", "b", "c"]);
      const node = await cluster.restart("c");
      await cluster.sleep("100ms");
      expect(node.members()).toHaveLength(3);
    });
  });

  test("a program runs beside its node, with timers of its own, and again after a restart", async () => {
    const cluster = new VirtualCluster({ seed: 4 });
    const beats: string[] = [];
    await cluster.form(["a", "b"], local, async (node, platform) => {
      const startedAt = platform.now();
      for (;;) {
        beats.push(`${node.name} ${Math.floor((platform.now() - startedAt) / 1000)}`);
        await platform.sleep("1s");
      }
    });
    await cluster.sleep(2500);
    await cluster.kill("a");
    const before = beats.filter((beat) => beat.startsWith("a")).length;
    await cluster.sleep("5s");
    expect(beats.filter((beat) => beat.startsWith("a"))).toHaveLength(before);
    await cluster.restart("a");
    await cluster.sleep(500);
    expect(beats.filter((beat) => beat === "a 0")).toHaveLength(2);
  });
});

test("a node can be killed in the middle of anything, in no time", async () => {
  const cluster = new VirtualCluster({ seed: 32 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], local);
    await a.counter("hits").add(1);
    const open = a.map("flags").set("x", 1, { copies: 5 });
    const before = cluster.now();
    await cluster.kill(a);
    expect(cluster.now()).toBe(before);
    await expect(open).rejects.toMatchObject({ code: "ERR_STATE" });
    await cluster.restart("a");
    await cluster.until(() => b.member("a")?.state === "alive");
  });
});

describe("snapshots of maps", () => {
  const kept = { ...local, maps: { snapshots: "data" } } as const;
  const size = (node: HearsayNode): number => node.map("carts").size;

  test("the first one comes soon after the first write: a life of a second is enough", async () => {
    const cluster = new VirtualCluster({ seed: 21 });
    await cluster.run(async () => {
      const node = await cluster.launch({ ...kept, name: "a" });
      await node.map("carts").ready();
      await node.map("carts").set("x", 1);
      await cluster.sleep(500);
      await cluster.kill("a");
      const again = await cluster.restart("a");
      await again.map("carts").ready();
      expect(again.map("carts").get("x")).toBe(1);
    });
  });

  test("one bad bit costs nothing that the snapshot before it has", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = new VirtualCluster({ seed });
      await cluster.run(async () => {
        const node = await cluster.launch({ ...kept, name: "a" });
        const map = node.map("carts");
        for (let i = 0; i < 400; i++) await map.set(`k${i}`, i);
        await cluster.sleep("10s");
        await map.set("last", 1);
        await cluster.sleep("10s");
        await cluster.kill("a");
        cluster.disk("a").damage("data/carts");
        const again = await cluster.restart("a");
        await again.map("carts").ready();
        expect(size(again)).toBeGreaterThanOrEqual(400);
      });
    }
  });

  test("a full disk is an event, a count and a finding, until there is room again", async () => {
    const cluster = new VirtualCluster({ seed: 23 });
    await cluster.run(async () => {
      const node = await cluster.launch({ ...kept, name: "a" });
      const troubles: string[] = [];
      node.on("trouble", ({ error }) => troubles.push(error.message));
      const findings = async (): Promise<string[]> => {
        return diagnose({ reports: [await node.examine()], silent: [] }).map(({ code }) => code);
      };
      cluster.disk("a").isFull = true;
      await node.map("carts").set("x", 1);
      await cluster.sleep("20s");
      expect(troubles).toEqual([expect.stringContaining("ENOSPC")]);
      expect(node.stats().snapshots).toMatchObject({ written: 0, failures: 4, failing: 1 });
      expect(await findings()).toEqual(["snapshots-fail"]);
      cluster.disk("a").mend();
      await cluster.sleep("10s");
      expect(node.stats().snapshots).toMatchObject({ written: 1, failing: 0 });
      expect(await findings()).toEqual([]);
    });
  });

  test("a file that cannot be read is neither moved nor replaced, and is read later", async () => {
    const cluster = new VirtualCluster({ seed: 22 });
    await cluster.run(async () => {
      const node = await cluster.launch({ ...kept, name: "a" });
      await node.map("carts").set("old", 1);
      await node.stop();
      const disk = cluster.disk("a");
      disk.isDenied = true;
      const again = await cluster.restart("a");
      await again.map("carts").set("new", 2);
      await cluster.sleep("20s");
      expect(disk.files).toEqual(["data/carts"]);
      disk.mend();
      await cluster.sleep("10s");
      expect(size(again)).toBe(2);
      await again.stop();
      const third = await cluster.restart("a");
      await third.map("carts").ready();
      expect(size(third)).toBe(2);
    });
  });
});

describe("machines", () => {
  test("a protocol learns the time as on sockets: from its context, and never from 0", async () => {
    const cluster = new VirtualCluster({ seed: 12 });
    const starts: { readonly now: number; readonly epoch: number }[] = [];
    const tenants: NodeOptions["tenants"] = ({ now, epoch }) => {
      starts.push({ now, epoch });
      return [];
    };
    await cluster.form(["a", "b", "c", "d"], { ...local, tenants });
    for (const { now, epoch } of starts) {
      expect(now).toBeGreaterThanOrEqual(100);
      expect(Math.abs(1000 * epoch - cluster.wallMs())).toBeLessThan(10_000);
    }
    expect(Math.max(...starts.map(({ now }) => now))).toBeGreaterThan(60_000);
  });

  test("a stepped wall clock is what the program and the next start see; monotonic time goes on", async () => {
    const cluster = new VirtualCluster({ seed: 1, wallMs: 1_000_000_000 });
    let wall = 0;
    let now = 0;
    await cluster.launch({ name: "a" }, (_, platform) => {
      const look = (): void => {
        [wall, now] = [platform.wallMs(), platform.now()];
        platform.setTimeout(look, 100);
      };
      look();
    });
    const epoch = cluster.node("a").local.incarnation;
    const before = now;
    cluster.stepClock("a", "-1h");
    await cluster.sleep("1s");
    expect(wall).toBeLessThan(1_000_000_000 - 3_598_000);
    expect(now - before).toBeGreaterThan(800);
    expect((await cluster.restart("a")).local.incarnation).toBeLessThan(epoch);
  });

  test("a paused process does nothing, is suspected, and takes no blame out on others", async () => {
    const cluster = new VirtualCluster({ seed: 8 });
    const [a, b] = await cluster.form(["a", "b", "c"], local);
    cluster.pause(a, "20s");
    await cluster.sleep("10s");
    expect(b.member("a")?.state).toBe("dead");
    await cluster.until(() => b.member("a")?.state === "alive");
    expect(a.stats().lateWakeUps).toBeGreaterThan(0);
    expect(a.members().every(({ state }) => state === "alive")).toBe(true);
  });

  test("a full disk and a damaged one are reported as trouble, and the map goes on", async () => {
    const cluster = new VirtualCluster({ seed: 6 });
    const troubles: string[] = [];
    const options = { ...local, maps: { snapshots: "data", snapshotEveryMs: 1000 } };
    const watch = (node: HearsayNode): void => {
      node.on("trouble", ({ error }) => void troubles.push(error.message));
    };
    const node = await cluster.launch({ name: "a", ...options }, watch);
    cluster.disk(node).isFull = true;
    await cluster.run(() => node.map("m").ready());
    await cluster.run(() => node.map("m").set("k", 1));
    await cluster.sleep("3s");
    expect(troubles).toEqual([expect.stringContaining("ENOSPC")]);
    cluster.calm();
    await cluster.sleep("3s");
    expect(cluster.disk(node).files).toEqual(["data/m"]);
    cluster.disk(node).damage();
    await cluster.restart(node);
    cluster.node("a").map("m");
    await cluster.sleep("1s");
    expect(troubles[1]).toMatch(/is damaged/u);
  });

  test("a disk can lose the last write, and get the files of another day or machine", async () => {
    const cluster = new VirtualCluster({ seed: 12 });
    const options = { ...local, maps: { snapshots: "data" } };
    const keysAfterRestart = async (): Promise<string[]> => {
      const map = (await cluster.restart("a")).map("m");
      await map.ready();
      return Array.from(map.entries(), ([key]) => key).toSorted();
    };
    await cluster.run(async () => {
      let node = await cluster.launch({ name: "a", ...options });
      const disk = cluster.disk("a");
      await node.map("m").set("monday", 1);
      await node.stop();
      const monday = disk.copy();
      node = await cluster.restart("a");
      await node.map("m").set("tuesday", 1);
      await node.stop();
      expect(await keysAfterRestart()).toEqual(["monday", "tuesday"]);
      await cluster.kill("a");
      disk.undo();
      expect(await keysAfterRestart()).toEqual(["monday"]);
      await cluster.kill("a");
      disk.replace();
      expect(await keysAfterRestart()).toEqual([]);
      await cluster.kill("a");
      disk.replace(monday);
      expect(await keysAfterRestart()).toEqual(["monday"]);
    });
  });

  test("a busy process answers late", async () => {
    const cluster = new VirtualCluster({ seed: 9 });
    const [a] = await cluster.form(["a", "b"], local);
    const idle = await cluster.run(() => a.ping("b"));
    cluster.slow("b", 20);
    const busy = await cluster.run(() => a.ping("b"));
    expect(busy.rttMs).toBeGreaterThanOrEqual(idle.rttMs);
  });

  test("addresses and seeds are taken from the options, as on a network of its own", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const a = cluster.createNode({ name: "a", bind: "127.0.0.1:7001" });
      const b = cluster.createNode({ name: "b", bind: "127.0.0.1:0", seeds: ["127.0.0.1:7001"] });
      const c = cluster.createNode({ name: "c", seeds: ["b"] });
      const d = cluster.createNode({ name: "d", bind: "127.0.0.1:0", seeds: ["b"] });
      for (const node of [a, b, c, d]) await node.start();
      expect([a, b, c, d].map(({ address }) => address)).toEqual([
        "127.0.0.1:7001",
        "127.0.0.1:49152",
        "10.0.0.3:7946",
        "127.0.0.1:49153",
      ]);
      await cluster.until(() => c.members().length === 4);
      const taken = cluster.createNode({ name: "e", bind: "127.0.0.1:7001" });
      await expect(taken.start()).rejects.toMatchObject({ code: "ERR_ADDRESS_IN_USE" });
      await expect(a.join("nowhere")).rejects.toMatchObject({ code: "ERR_JOIN" });
    });
  });
});

describe("time", () => {
  test("promises settle as far as they can before time goes on", async () => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      await cluster.sleep(10);
      const at = cluster.now();
      for (let i = 0; i < 10_000; i++) await undefined;
      expect(cluster.now()).toBe(at);
    });
  });

  test("the same seed gives the same run, another seed another one", async () => {
    const run = async (seed: number): Promise<string> => {
      const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 30], loss: 0.1 } });
      const nodes = await cluster.form(["a", "b", "c", "d"], local, async (node, platform) => {
        for (let i = 0; ; i++) {
          await node.map("m").set(`${node.name}${i % 5}`, platform.random());
          await platform.sleep(100 + 100 * platform.random());
        }
      });
      cluster.pause(nodes[1], "2s");
      await cluster.sleep("5s");
      await cluster.restart("c");
      await cluster.sleep("5s");
      return `${cluster.fingerprint}\n${cluster.story}`;
    };
    const first = await run(1);
    expect(await run(1)).toBe(first);
    expect(await run(2)).not.toBe(first);
  });

  test("a program that waits in vain is told so", async () => {
    const cluster = new VirtualCluster();
    const never = (): Promise<void> => new Promise(() => {});
    await expect(cluster.run(never)).rejects.toMatchObject({
      code: "ERR_STALLED",
      message: expect.stringContaining("no events are left"),
    });
    await cluster.launch({ name: "a" });
    await expect(cluster.run(never, { within: "30s" })).rejects.toMatchObject({
      code: "ERR_STALLED",
      message: expect.stringContaining("after 30000 ms"),
    });
    await expect(cluster.until(() => false, { within: "1s" })).rejects.toMatchObject({
      code: "ERR_TIMEOUT",
      message: "the condition was not met within 1s: () => false",
    });
    // It goes on all the same.
    await cluster.sleep("1s");
  });

  test("a protocol whose deadline does not move is found, and does not hang the test", async () => {
    const cluster = new VirtualCluster();
    const wire = { channel: channel("x"), messages: [] };
    const stuck = { name: "stuck", wire, deadline: 0 as Instant, handle() {} };
    await cluster.launch({ name: "a", tenants: () => [stuck] });
    await expect(cluster.sleep("1s")).rejects.toMatchObject({
      code: "ERR_STALLED",
      message: expect.stringContaining("virtual time is stuck"),
    });
  });

  test("promises of a killed node reject, and its methods throw", async () => {
    const cluster = new VirtualCluster();
    const [a] = await cluster.form(["a", "b"], local);
    cluster.partition(["a"], ["b"]);
    const write = a.map("m").set("k", 1, { copies: 1 });
    const refusal = write.catch((error: unknown) => error);
    await cluster.kill(a);
    expect(await refusal).toMatchObject({ code: "ERR_STATE" });
    expect(a.members()).toEqual([]);
    expect(() => a.broadcast(new Uint8Array(1))).toThrow(/stopped/u);
    await expect(cluster.run(() => a.ping("b"))).rejects.toMatchObject({ code: "ERR_STATE" });
  });

  test("what a program throws ends the test that waits", async () => {
    const cluster = new VirtualCluster();
    await cluster.launch({ name: "a" }, async (_, platform) => {
      await platform.sleep("1s");
      throw new Error("broken");
    });
    await expect(cluster.sleep("5s")).rejects.toThrow("broken");
    await cluster.launch({ name: "b" }, (_, platform) => {
      platform.setTimeout(() => {
        throw new Error("in a timer");
      }, "1s");
    });
    await expect(cluster.sleep("5s")).rejects.toThrow("in a timer");
  });

  test("so does what a handler throws, unless the program listens for it", async () => {
    const cluster = new VirtualCluster();
    const [a, b] = await cluster.form(["a", "b"], local);
    const broken = (): void => {
      throw new Error("in a watcher");
    };
    a.map("flags").watch(broken);
    await expect(
      cluster.run(async () => {
        await a.map("flags").set("dark", true);
        await cluster.sleep("1s");
      }),
    ).rejects.toThrow("in a watcher");
    const troubles: string[] = [];
    b.on("trouble", ({ error }) => troubles.push(error.message));
    b.map("flags").watch(broken);
    await cluster.until(() => troubles.length > 0);
    expect(troubles[0]).toContain("in a watcher");
  });
});

test("options are checked", () => {
  expect(() => new VirtualCluster({ seed: -1 })).toThrow(/seed/u);
  const cluster = new VirtualCluster();
  expect(() => cluster.createNode({ name: "" })).toThrow(/name/u);
  const transport = new MemoryNetwork({ defer: queueMicrotask }).transport("10.0.0.1:1");
  expect(() => cluster.createNode({ name: "a", transport })).toThrow(/transport/u);
  expect(() => cluster.node("x")).toThrow(/"x"/u);
  expect(() => cluster.sleep("soon")).toThrow(/"soon"/u);
});

test("an aggregate is right where answers take longer than a cycle, and states its error", async () => {
  const cluster = new VirtualCluster({ seed: 31, network: { latencyMs: 150 } });
  const names = ["a", "b", "c", "d", "e", "f", "g", "h"];
  await cluster.run(async () => {
    const nodes = await cluster.form(names);
    const loads = nodes.map((node, i) => node.aggregate("load", () => 10 * i - 2));
    await cluster.sleep("20s");
    const errors: number[] = [];
    for (let epoch = 0; epoch < 10; epoch++) {
      await cluster.sleep("4s");
      for (const load of loads) {
        const { mean = 0, meanError = 0 } = load.result() ?? {};
        const error = Math.abs(mean - 33);
        expect(error).toBeLessThan(3 * meanError + 0.3);
        errors.push(error);
      }
    }
    expect(errors.toSorted((a, b) => a - b)[errors.length >> 1]).toBeLessThan(1);
  });
});

test("a time in place of a program, and a condition that is no plain function, are refused", async () => {
  const cluster = new VirtualCluster();
  expect(() => cluster.run("5s" as never)).toThrow("to advance time, use sleep()");
  for (const condition of [false, async () => false]) {
    await expect(cluster.until(condition as never)).rejects.toMatchObject({ code: "ERR_OPTION" });
  }
});
