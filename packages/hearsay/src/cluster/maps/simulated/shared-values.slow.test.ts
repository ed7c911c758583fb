/** Shared maps, sets and counters as applications use them, in virtual time. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const local = { preset: "local" } as const;

describe("a map keeps what was written", () => {
  test("a rolling restart keeps large values", async () => {
    const names = ["a", "b", "c"] as const;
    const cluster = new VirtualCluster({ seed: 1 });
    const sizes = (): number[] => names.map((name) => cluster.node(name).map("docs").size);
    await cluster.run(async () => {
      const nodes = await cluster.form(names);
      for (const node of nodes) await node.map("docs").ready();
      for (let i = 0; i < 100; i++) {
        await nodes[0].map("docs").set(`k${i}`, "x".repeat(10_000));
        await cluster.sleep(50);
      }
      await cluster.sleep("2s");
      expect(sizes()).toEqual([100, 100, 100]);
      for (const name of names) {
        await cluster.node(name).stop();
        await (await cluster.restart(name)).map("docs").ready();
        expect(cluster.node(name).map("docs").size).toBe(100);
        await cluster.sleep("5s");
      }
      expect(sizes()).toEqual([100, 100, 100]);
    });
  });

  test.each([
    ["one holder", ["a"]],
    ["two holders", ["a", "b"]],
  ])("a map is complete when a very busy newcomer is ready: %s", async (_, names) => {
    const cluster = new VirtualCluster({ seed: 4 });
    await cluster.run(async () => {
      const holders = await cluster.form(names);
      const maps = holders.map((node) => node.map("docs"));
      await Promise.all(maps.map((map) => map.ready()));
      for (let i = 0; i < 3000; i++) await maps[0]?.set(`k${i}`, "x".repeat(500));
      await cluster.until(() => maps.every((map) => map.size === 3000));
      const c = await cluster.launch({ name: "c", seeds: ["a"] });
      cluster.slow(c, 30);
      await c.map("docs").ready();
      expect(c.map("docs").size).toBe(3000);
    });
  });

  test.each([
    ["declares its replicas dead", 100, 0],
    ["gets nothing for over a minute", 400, 1000],
    ["has not read the answer of its seed", 1000, 0],
  ])("a map is complete when an overloaded newcomer is ready: it %s", async (_, slowMs, joinMs) => {
    const cluster = new VirtualCluster({ seed: 4 });
    await cluster.run(async () => {
      const maps = (await cluster.form(["a", "b"])).map((node) => node.map("docs"));
      await Promise.all(maps.map((map) => map.ready()));
      for (let i = 0; i < 100; i++) await maps[0]?.set(`k${i}`, "x".repeat(5000));
      await cluster.until(() => maps.every((map) => map.size === 100));
      const c = await cluster.launch({ name: "c", seeds: ["a"] });
      if (joinMs > 0) await cluster.sleep(joinMs);
      cluster.slow(c, slowMs);
      cluster.setTimeout(() => cluster.slow(c, 0), "100s");
      await c.map("docs").ready();
      expect(c.map("docs").size).toBe(100);
    });
  });

  test("an overloaded node does not wait for a map that no other node has", async () => {
    const waits: number[] = [];
    for (let seed = 1; seed <= 12; seed++) {
      const cluster = new VirtualCluster({ seed });
      await cluster.run(async () => {
        // `slow` would also charge 100 ms for each sample of the event loop, which is 30% of the node's time.
        const [a] = await cluster.form(["a", "b"], { degradation: false });
        // New seeds first wait for the calls of a running cluster.
        await cluster.sleep("3s");
        cluster.slow(a, 100);
        const before = cluster.now();
        await a.map("new").ready();
        waits.push(cluster.now() - before);
      });
    }
    // A wait depends on the callbacks that are ahead in the queue. It takes the directory's acknowledged multicast, and then a question to each member.
    expect(waits.reduce((sum, ms) => sum + ms) / waits.length).toBeLessThan(12_000);
    expect(Math.max(...waits)).toBeLessThan(15_000);
  });

  test("nodes that start together are ready with all that another one has", async () => {
    const cluster = new VirtualCluster({ seed: 5, network: { loss: 0.1 } });
    await cluster.run(async () => {
      const holder = await cluster.launch({ name: "holder" });
      for (let i = 0; i < 500; i++) await holder.map("docs").set(`k${i}`, "x".repeat(500));
      const names = ["a", "b", "c", "d", "e", "f"];
      const sizes = names.map(async (name) => {
        const node = await cluster.launch({ name, seeds: ["holder"] });
        await node.map("docs").ready();
        return node.map("docs").size;
      });
      expect(await Promise.all(sizes)).toEqual(names.map(() => 500));
    });
  });

  test("nodes of a new cluster wait only for calls to the seeds", async () => {
    const cluster = new VirtualCluster({ seed: 6 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c", "d"]);
      const before = cluster.now();
      await Promise.all(nodes.map((node) => node.map("docs").ready()));
      expect(cluster.now() - before).toBeLessThan(3000);
    });
  });

  test("a map works however many runs have written to it", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    const options = { ...local, seeds: ["a"], maps: { limits: { maxReplicas: 8 } } };
    await cluster.run(async () => {
      const a = await cluster.launch({ ...options, name: "a" });
      const map = a.map("flags");
      for (let i = 0; i < 10; i++) {
        const run = await cluster.launch({ ...options, name: `run-${i}` });
        await run.map("flags").ready();
        await run.map("flags").set("version", i);
        await cluster.sleep(500);
        await run.leave();
        await run.stop();
        expect(map.get("version")).toBe(i);
      }
    });
  });

  describe.each([
    ["an hour behind", "late", (): number => -3_600_000],
    ["an hour ahead", "early", (): number => 3_600_000],
    ["never set, and shows the first hours of 1970", "late", (ms: number): number => 1e7 - ms],
    ["never set, and shows the first second of 1970", "late", (ms: number): number => -ms],
    ["far beyond the last stamp", "early", (): number => 3.15e12],
  ] as const)("a clock that is %s", (_, name, stepFrom) => {
    test("does not lose a write, nor a deletion, that was acknowledged", async () => {
      const cluster = new VirtualCluster({ seed: 3 });
      await cluster.run(async () => {
        const [a, b] = await cluster.form(["a", "b"], local);
        const open = (node: HearsayNode) => [
          node.map("m"),
          node.map("both", { conflict: "observed-remove" }),
        ];
        for (const map of open(b)) await map.ready();
        for (const map of open(a)) for (const key of ["k", "gone"]) await map.set(key, "old");
        cluster.createNode({ ...local, name });
        cluster.stepClock(name, stepFrom(cluster.wallMs()));
        const wrong = await cluster.launch({ ...local, name, seeds: ["a"] });
        for (const map of open(wrong)) {
          await map.ready();
          expect(map.get("k")).toBe("old");
          await map.set("k", "new", { copies: 1 });
          await map.delete("gone", { copies: 1 });
        }
        await cluster.sleep("5s");
        for (const map of [a, b, wrong].flatMap(open)) {
          expect([...map.entries()]).toEqual([["k", "new"]]);
        }
        // What others write afterwards is taken, too.
        for (const map of open(a)) await map.set("k", "newer");
        await cluster.sleep("5s");
        for (const map of [b, wrong].flatMap(open)) expect(map.get("k")).toBe("newer");
      });
    });
  });

  test("a write that waits for a copy takes one round trip", async () => {
    const network = { latencyMs: 50 };
    const cluster = new VirtualCluster({ seed: 10, network });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      for (const node of nodes) await node.map("m").ready();
      const before = cluster.now();
      await nodes[0].map("m").set("k", 1, { copies: 2 });
      expect(cluster.now() - before).toBeLessThan(110);
    });
  });

  test("writes at the same moment travel together, and each is confirmed", async () => {
    const cluster = new VirtualCluster({ seed: 18 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      for (const node of nodes) await node.map("m").ready();
      const map = nodes[0].map("m");
      const before = nodes[0].stats().packetsSent;
      const keys = Array.from({ length: 200 }, (_, i) => `key ${i}`);
      await Promise.all(keys.map((key) => map.set(key, "x".repeat(20), { copies: 2 })));
      expect(nodes[0].stats().packetsSent - before).toBeLessThan(60);
      expect(nodes.map((node) => node.map("m").size)).toEqual([200, 200, 200]);
    });
  });

  test("bursts of writes take links, also after a long pause", async () => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"], local);
      const maps = nodes.map((node) => node.map<number>("figures"));
      await Promise.all(maps.map((map) => map.ready()));
      const burst = (value: number): Promise<unknown> => {
        const keys = Array.from({ length: 90 }, (_, i) => `${i}`);
        return Promise.all(
          keys.map((key) => nodes[0].map("figures").set(key, value, { copies: 1 })),
        );
      };
      await burst(1);
      await cluster.sleep(100);
      expect(nodes[0].stats().links).toBe(2);
      const before = nodes[0].stats().packetsSent;
      const startedAt = cluster.now();
      await burst(2);
      expect(cluster.now() - startedAt).toBeLessThan(5);
      expect(nodes[0].stats().packetsSent - before).toBeLessThan(5);
      await cluster.until(() => maps.every((map) => map.get("89") === 2));
      await cluster.sleep("100s");
      await burst(3);
      await cluster.until(() => maps.every((map) => map.get("89") === 3));
    });
  });

  test("two nodes go on when the clock of one is set back", async () => {
    const cluster = new VirtualCluster({ seed: 7 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], local);
      for (const node of [a, b]) await node.map("m").ready();
      await cluster.sleep("5s");
      cluster.stepClock("b", "-1h");
      await cluster.sleep("5m");
      await a.map("m").set("k", 1);
      await cluster.sleep("5s");
      expect(b.map("m").get("k")).toBe(1);
      await b.map("m").set("k", 2);
      await cluster.sleep("5s");
      expect(a.map("m").get("k")).toBe(2);
    });
  });
});

test("maps are equal, and writes are kept, while most clocks are wrong by an hour or by years", async () => {
  const cluster = new VirtualCluster({ seed: 16 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"], local);
    const open = (node: HearsayNode) => [
      node.map("m"),
      node.map("both", { conflict: "observed-remove" }),
    ];
    for (const map of nodes.flatMap(open)) await map.ready();
    const [a, b, c] = nodes;
    for (const step of ["+1h", "+87600h"] as const) {
      for (const name of ["a", "c"]) cluster.stepClock(name, step);
      for (const map of open(a)) for (const key of ["k", "gone"]) await map.set(key, step);
      await cluster.sleep("2s");
      // The clock of c stays wrong, and is now the only one.
      cluster.stepClock("a", step === "+1h" ? "-1h" : "-87600h");
      await cluster.sleep("2s");
      for (const map of open(b)) {
        await map.set("k", `${step}, later`);
        await map.delete("gone");
      }
      await cluster.sleep("2s");
      for (const map of [a, b, c].flatMap(open)) {
        expect([...map.entries()]).toEqual([["k", `${step}, later`]]);
      }
    }
  });
});

test("members have state that all can read, whatever their clocks show when they start again", async () => {
  const cluster = new VirtualCluster({ seed: 17 });
  await cluster.run(async () => {
    await cluster.form(["a", "b", "c"], local);
    for (const step of ["-1h", "+30h", "-8760h", "+87600h"]) {
      await cluster.kill("a");
      cluster.stepClock("a", step);
      await cluster.restart("a");
      for (const { name, state } of cluster.nodes) state.set("clock", `${name} ${step}`);
      await cluster.sleep("10s");
      for (const { state } of cluster.nodes) {
        for (const name of ["a", "b", "c"])
          expect(state.get(name, "clock")).toBe(`${name} ${step}`);
      }
    }
  });
});

test("a counter keeps its total over deployments", async () => {
  const cluster = new VirtualCluster({ seed: 12 });
  await cluster.run(
    async () => {
      const options = { ...local, maps: { forgetAfterMs: 10_000 } };
      let nodes = await cluster.form(["0a", "0b", "0c"], options);
      let total = 0;
      for (let deployment = 1; deployment <= 10; deployment++) {
        for (const node of nodes) {
          await node.counter("hits").ready();
          await node.counter("hits").add(deployment);
          total += deployment;
        }
        const next: HearsayNode[] = [];
        for (const [i, node] of nodes.entries()) {
          const name = `n${deployment}${i}`;
          const fresh = await cluster.launch({ ...options, name, seeds: [node.name] });
          await fresh.counter("hits").ready();
          next.push(fresh);
          await node.leave();
          await node.stop();
        }
        nodes = next as typeof nodes;
        await cluster.sleep("3s");
        expect(nodes.map((node) => node.counter("hits").value)).toEqual([total, total, total]);
      }
    },
    { within: "1h" },
  );
});

test("misspelt options, and values that JSON would lose, are refused with the reason", async () => {
  const cluster = new VirtualCluster({ seed: 13 });
  await cluster.run(async () => {
    const node = await cluster.launch({ name: "a" });
    const wrong = { copie: 1 } as object;
    await expect(node.map("m").set("k", 1, wrong)).rejects.toThrow("did you mean copies?");
    expect(() => node.state.set("k", 1, { ttl: 1 } as object)).toThrow("ttlMs");
    expect(() => node.map("x", { merges: 1 } as object)).toThrow("did you mean merge?");
    const seats = { row: new Map([["a", 1]]) };
    await expect(node.map("m").set("k", { seats })).rejects.toThrow("value.seats.row is a Map");
    expect(() => node.state.set("k", { seats })).toThrow("value.seats.row is a Map");
    expect([node.map("m").size, node.state.of("a").size]).toEqual([0, 0]);
  });
});

test("values with a time to live end on all nodes, and not before", async () => {
  const cluster = new VirtualCluster({ seed: 14 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b"], local);
    const open = (node: HearsayNode) => [
      node.map("m"),
      node.map("both", { conflict: "observed-remove" }),
    ];
    const seen: string[] = [];
    for (const map of nodes.flatMap(open)) await map.ready();
    nodes[1].map("m").watch(({ type, key }) => seen.push(`${type} ${key}`));
    for (const map of open(nodes[0])) {
      await map.set("short", 1, { ttlMs: 10_000 });
      await map.set("long", 1, { ttlMs: 30_000, copies: 1 });
      await map.set("kept", 1, { ttlMs: 10_000 });
      await map.set("kept", 2);
    }
    await nodes[0].set("tags").add("x", { ttlMs: 10_000 });
    await cluster.sleep("9s");
    expect([nodes[1].map("m").size, nodes[0].set("tags").size]).toEqual([3, 1]);
    await cluster.sleep("3s");
    const late = await cluster.launch({ ...local, name: "late", seeds: ["a"] });
    for (const map of open(late)) await map.ready();
    for (const map of [...nodes, late].flatMap(open)) {
      expect(Array.from(map.entries()).toSorted()).toEqual([
        ["kept", 2],
        ["long", 1],
      ]);
    }
    expect(nodes[0].set("tags").size).toBe(0);
    // The two writes of "kept" come together, as one change.
    expect(seen).toEqual(["set short", "set long", "set kept", "delete short"]);
    await cluster.sleep("20s");
    expect([...nodes, late].flatMap(open).map((map) => map.size)).toEqual([1, 1, 1, 1, 1, 1]);
    await expect(nodes[0].map("m").set("k", 1, { ttlMs: 0 })).rejects.toThrow("ttlMs");
  });
});

test("a closed map leaves no snapshot, unless this node alone has it", async () => {
  const cluster = new VirtualCluster({ seed: 15 });
  await cluster.run(async () => {
    const options = { ...local, maps: { snapshots: "data" } };
    const [a, b, c] = await cluster.form(["a", "b", "c"], options);
    const files = (): string[] => cluster.disk("a").files.filter((file) => file.startsWith("data"));
    for (const name of ["shared", "kept", "alone"]) {
      // With two other replicas, the map needs no spare on this node.
      if (name !== "alone") await Promise.all([b.map(name).ready(), c.map(name).ready()]);
      await a.map(name).ready();
      await a.map(name).set("k", 1);
    }
    await cluster.sleep("1s");
    expect(files()).toEqual(["data/shared", "data/kept", "data/alone"]);
    await a.map("shared").set("k", 2);
    await a.map("shared").close();
    await a.map("kept").close({ keepSnapshot: true });
    await a.map("alone").close();
    await cluster.sleep("11s");
    expect(files()).toEqual(["data/kept", "data/alone"]);
    await a.map("alone").ready();
    expect(a.map("alone").get("k")).toBe(1);
    await a.map("alone").close({ keepSnapshot: false });
    expect(files()).toEqual(["data/kept"]);
    const wrong = { keep: true } as object;
    await expect(a.map("alone").close(wrong)).rejects.toThrow("keepSnapshot");
  });
});

test("what was closed can be opened again, and has what others kept", async () => {
  const cluster = new VirtualCluster({ seed: 11 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], local);
    await b.map("m").ready();
    const map = a.map("m");
    const changes = map.changes();
    await map.set("k", 1, { copies: 1 });
    await map.close();
    await map.close();
    expect([map.get("k"), map.size]).toEqual([undefined, 0]);
    await expect(map.set("k", 2)).rejects.toMatchObject({ code: "ERR_STATE" });
    expect(await changes.next()).toMatchObject({ value: { key: "k" } });
    expect(await changes.next()).toMatchObject({ done: true });
    const again = a.map("m");
    await again.ready();
    expect(again.get("k")).toBe(1);
  });
});

test.each(["last-writer-wins", "observed-remove"] as const)(
  "a value that has expired in a snapshot does not come back: %s",
  async (conflict) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const node = await cluster.launch({ name: "a", maps: { snapshots: "data" } });
      await node.map("sessions", { conflict }).set("ann", 1, { ttlMs: 20_000 });
      await node.map("sessions").set("bob", 2, { ttlMs: 200_000 });
      await cluster.sleep("10s");
      await cluster.kill("a");
      await cluster.sleep("30s");
      const sessions = (await cluster.restart("a")).map("sessions", { conflict });
      await sessions.ready();
      expect([...sessions.entries()]).toEqual([["bob", 2]]);
    });
  },
);

test("expired keys of the state make room, also while the node's timers are late", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const { state } = await cluster.launch({ name: "a", state: { maxKeys: 2 } });
    state.set("first", 1, { ttlMs: 100 });
    state.set("stays", 2);
    cluster.pause("a");
    await cluster.sleep("1s");
    state.set("next", 3);
    expect([...state.of("a").keys()]).toEqual(["stays", "next"]);
    expect(() => state.set("more", 4)).toThrow("limit of 2 keys");
  });
});
