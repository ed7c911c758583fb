/** Nodes close and come while slow work and new requests go on. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { between } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("a slow receiver has the time of the deadline to handle what waits in a channel", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const troubles: unknown[] = [];
    let handled = 0;
    a.on("trouble", ({ error }) => void troubles.push(error));
    b.channel("c", { message: () => cluster.sleep("500ms").then(() => handled++) });
    const channel = a.channel("c");
    for (let i = 0; i < 30; i++) await channel.send("b", i);
    await a.close({ timeoutMs: 30_000 });
    expect({ handled, troubles }).toEqual({ handled: 30, troubles: [] });
  });
});

test("no request for a key is begun that the deadline would cut short", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], {}, (node, platform) => {
      node.handle("slow", (value) => platform.sleep("4s").then(() => value));
    });
    const numbers = Array.from({ length: 100 }, (_, i) => i);
    const answers = numbers.map(async (i) => {
      await cluster.sleep(100 * i);
      return a.request("slow", `k${i}`, i);
    });
    await cluster.sleep("2s");
    const [answered] = await Promise.all([Promise.all(answers), b.close()]);
    expect(answered).toEqual(numbers);
  });
});

test("a request that was on its way finds the channels still open", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 20 } });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const channel = b.channel("c");
    b.handle("publish", (value) => channel.publish(value).then(() => value));
    await a.requestTo("b", "publish", 1);
    await cluster.sleep("1s");
    const [answer] = await Promise.all([a.requestTo("b", "publish", 2), b.close()]);
    expect(answer).toBe(2);
  });
});

test("a node that has missed the update about a member learns it from a refused request", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const membership = { pushPullIntervalMs: 3_600_000, probeIntervalMs: 600_000 };
    const serve = (node: HearsayNode) => void node.handle("who", () => node.name);
    const [a, b] = await cluster.form(["a", "b"], { membership }, serve);
    await cluster.sleep("10s");
    cluster.links.block("udp");
    const c = await cluster.launch({ name: "c", membership }, serve);
    cluster.links.block("tcp", between(["a"], ["c"]));
    await c.join(b.address);
    await cluster.sleep("10s");
    cluster.links.unblock("tcp");
    expect(a.member("c")).toBeUndefined();
    const keys = Array.from({ length: 99 }, (_, i) => `k${i}`);
    const ownerAt = (node: HearsayNode, key: string) => node.ring("who").owner(key);
    const key = keys.find((one) => ownerAt(a, one) === "b" && ownerAt(b, one) === "c");
    await a.request("who", key as string, 0, { timeoutMs: 1000 }).catch(() => {});
    expect(a.member("c")?.state).toBe("alive");
  });
});
