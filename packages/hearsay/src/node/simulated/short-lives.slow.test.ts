/** Nodes that act right after their start, or leave while others ask them: scripts, and instances in a deployment. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../node.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

const network = { latencyMs: [5, 40] } as const;

describe("right after its start, a node with seeds", () => {
  async function withScript(act: (script: HearsayNode) => Promise<unknown>): Promise<unknown[]> {
    const cluster = new VirtualCluster({ seed: 1, network });
    const received: unknown[] = [];
    await cluster.run(async () => {
      const server = await cluster.launch({ name: "server" });
      server.topic("news").subscribe(({ value }) => received.push(value));
      server.serf.on("event", ({ name }) => received.push(name));
      server.serf.on("query", (query) => void query.respond("here"));
      const script = await cluster.launch({ name: "script", seeds: ["server"] });
      await act(script);
      await script.leave();
      await script.stop();
      await cluster.sleep("1s");
    });
    return received;
  }

  test.each(["tree", "flood", "rumor", "mail"] as const)("publishes by %s", async (delivery) => {
    const received = await withScript((script) => script.topic("news", { delivery }).publish(7));
    expect(received).toEqual([7]);
  });

  test("sends Serf's events", async () => {
    expect(await withScript((script) => script.serf.event("deploy"))).toEqual(["deploy"]);
  });

  test("gets answers to a query", async () => {
    await withScript(async (script) => {
      const answers = await script.serf.query("who", "", { timeoutMs: 500 }).all();
      expect(answers.map(({ from }) => from)).toEqual(["server"]);
    });
  });

  test("waits for a silent seed once, for two seconds", async () => {
    const cluster = new VirtualCluster({ seed: 1, network });
    await cluster.run(async () => {
      await cluster.launch({ name: "server" });
      cluster.pause("server");
      const script = await cluster.launch({ name: "script", seeds: ["server"] });
      const began = cluster.now();
      for (let i = 0; i < 3; i++) await script.topic("news").publish(i);
      expect(cluster.now() - began).toBeCloseTo(2000);
    });
  });
});

describe("the latest writes of a node", () => {
  test.each(["leave", "stop"] as const)("reach another one before %s ends", async (end) => {
    const cluster = new VirtualCluster({ seed: 1, network });
    await cluster.run(async () => {
      const server = await cluster.launch({ name: "server" });
      const [flags, tags, hits] = [server.map("flags"), server.set("tags"), server.counter("hits")];
      await flags.set("old", true);
      await cluster.sleep("1s");
      const script = await cluster.launch({ name: "script", seeds: ["server"] });
      await script.map("flags").delete("old");
      for (let i = 0; i < 300; i++) await script.map("flags").set(`key ${i}`, i);
      await script.set("tags").add("new");
      await script.counter("hits").add(5);
      await script[end]();
      await cluster.kill(script);
      expect([flags.size, flags.has("old"), tags.size, hits.value]).toEqual([300, false, 1, 5]);
    });
  });

  test("are reported if no other node confirms them", async () => {
    const cluster = new VirtualCluster({ seed: 1, network });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"]);
      await Promise.all([a, b].map((node) => node.map("flags").ready()));
      const troubles: string[] = [];
      b.on("trouble", ({ error }) => troubles.push(error.message));
      cluster.partition(["a"], ["b"]);
      await b.map("flags").set("closed", true);
      await b.leave();
      expect(troubles).toEqual([expect.stringContaining('latest writes to "flags"')]);
    });
  });
});

describe("requests", () => {
  test.each([1, 2])("all get their answer during a deployment: seed %i", async (seed) => {
    const cluster = new VirtualCluster({ seed, network });
    await cluster.run(async () => {
      const options = { preset: "local", seeds: ["a"] } as const;
      const [a, b, c] = await cluster.form(["a", "b", "c"], options, (node, platform) => {
        node.handle("orders", (value) => platform.sleep(30).then(() => value));
      });
      await Promise.all(["b", "c"].map((name) => a.requestTo(name, "orders", 0)));
      // Slow links, on which a leave is over before the requests that are on their way have come.
      cluster.links.setLatency([100, 200]);
      const numbers = Array.from({ length: 300 }, (_, i) => i);
      const answers = numbers.map((i) => {
        return cluster.sleep(10 * i).then(() => a.request("orders", `${i}`, i));
      });
      const deployed = (async () => {
        for (const node of [b, c]) {
          await cluster.sleep(500);
          await node.leave();
          await node.stop();
        }
      })();
      expect(await Promise.all(answers)).toEqual(numbers);
      await deployed;
    });
  });

  test("delay a leave by a second if the asking member stands still", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
      b.handle("echo", (value) => value);
      await a.requestTo("b", "echo", 1);
      cluster.pause(a);
      const began = cluster.now();
      await b.leave();
      expect(cluster.now() - began).toBeGreaterThan(1000);
      expect(cluster.now() - began).toBeLessThan(2000);
    });
  });

  test.each(["stop", "kill"])("that wait for an owner end with %s", async (end) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      await cluster.launch({ name: "server" });
      cluster.pause("server");
      const node = await cluster.launch({ name: "a", seeds: ["server"] });
      const outcome = node.request("orders", "key", 1).catch((error: unknown) => error);
      await cluster.sleep(100);
      await (end === "stop" ? node.stop() : cluster.kill(node));
      expect(await outcome).toMatchObject({ code: "ERR_STATE" });
    });
  });
});

describe("an ordered topic with more messages than a new neighbour gets at once", () => {
  const options = { history: false };

  test("is not late at a node that joins", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a] = await cluster.form(["a"]);
      const publish = async (count: number): Promise<void> => {
        for (let i = 0; i < count; i++) {
          await a.topic("times", options).publish(cluster.now());
          await cluster.sleep(2);
        }
      };
      await publish(5000);
      const topic = (await cluster.launch({ name: "c", seeds: ["a"] })).topic<number>(
        "times",
        options,
      );
      const delays: number[] = [];
      topic.subscribe(({ value }) => delays.push(cluster.now() - value));
      await topic.ready();
      await publish(1500);
      await cluster.until(() => delays.length >= 1500);
      expect(Math.max(...delays)).toBeLessThan(500);
    });
  });

  test("is complete at a node that was cut off", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
      const received: unknown[] = [];
      b.topic("numbers", options).subscribe(({ value }) => received.push(value));
      await a.topic("numbers", options).publish(0);
      await cluster.until(() => received.length === 1);
      cluster.partition(["a"], ["b"]);
      await cluster.sleep("1m");
      const numbers = Array.from({ length: 2500 }, (_, i) => i);
      for (const i of numbers.slice(1)) await a.topic("numbers", options).publish(i);
      cluster.repair();
      await a.join(b.address);
      await cluster.sleep("30s");
      expect(received).toEqual(numbers);
    });
  });
});

describe.each(["leave", "stop"] as const)("at %s, a node passes on the only copy", (end) => {
  test("of a write that it has confirmed", async () => {
    const cluster = new VirtualCluster({ seed: 1, network });
    await cluster.run(async () => {
      const maps = { antiEntropy: { intervalMs: 60_000 } };
      const [keeper, writer, copy] = await cluster.form(["keeper", "writer", "copy"], { maps });
      const open = (node: HearsayNode) => [node.map("jobs").ready(), node.counter("runs").ready()];
      await Promise.all([keeper, writer, copy].flatMap(open));
      cluster.partition([keeper], [writer, copy]);
      await writer.map("jobs").set("done", true, { copies: 1 });
      await writer.counter("runs").add(1, { copies: 1 });
      await cluster.kill(writer);
      await cluster.sleep(200);
      cluster.repair();
      await copy[end]();
      await cluster.kill(copy);
      await cluster.sleep(200);
      expect([keeper.map("jobs").get("done"), keeper.counter("runs").value]).toEqual([true, 1]);
    });
  });
});
