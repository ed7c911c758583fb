import { createGossip } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { createHandler } from "./handler.ts";
import type { Handler } from "./handler.ts";

const get = (handler: Handler, path: string) =>
  handler.fetch(new Request(`http://app.example${path}`));

async function statusesOf(handler: Handler): Promise<number[]> {
  const answers = await Promise.all(
    ["/health", "/ready", "/metrics"].map((path) => get(handler, path)),
  );
  return answers.map(({ status }) => status);
}

test("a gossip node is ready from when it has its maps until it closes", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const a = cluster.createGossip({ name: "a" });
  const b = cluster.createGossip({ name: "b", seeds: ["a"] });
  const [handler, flags] = [createHandler(b), b.map("flags")];
  await cluster.run(() => b.start());
  expect(await statusesOf(handler)).toEqual([200, 503, 200]);
  await cluster.run(() => Promise.all([a.start(), b.ready()]));
  expect(await (await get(handler, "/ready")).text()).toContain("has not loaded 1 of its maps");
  await cluster.run(() => flags.ready());
  expect(await statusesOf(handler)).toEqual([200, 200, 200]);
  expect(await (await get(handler, "/metrics")).text()).toContain("\nhearsay_gossip_peers 1\n");

  cluster.partition(["a"], ["b"]);
  await cluster.until(() => b.peers().length === 0);
  expect(await statusesOf(handler)).toEqual([200, 200, 200]);
  await cluster.run(() => b.topic("news").publish(1));
  const closed = b.close();
  expect(await statusesOf(handler)).toEqual([200, 503, 200]);
  await cluster.run(() => closed);
  expect(await statusesOf(handler)).toEqual([503, 503, 200]);
});

test("the metrics count the bytes that leave the zone", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const a = cluster.createGossip({ name: "a", zone: "east" });
  const b = cluster.createGossip({ name: "b", zone: "west", seeds: ["a"] });
  await cluster.run(() => Promise.all([a.start(), b.start(), b.ready()]));
  expect(await (await get(createHandler(b), "/metrics")).text()).toContain(
    `\nhearsay_gossip_cross_zone_sent_bytes_total ${b.stats().totalBytesSent}\n`,
  );
});

test("the metrics have the zone, and each aggregate that has a result", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const a = cluster.createGossip({ name: "a", zone: " East\n" });
  const b = cluster.createGossip({ name: "b", seeds: ["a"] });
  const samples = async (node: typeof a) =>
    (await (await get(createHandler(node), "/metrics")).text())
      .split("\n")
      .filter((line) => /^hearsay_gossip_(?:zone|aggregate)/u.test(line));
  const [load] = [a.aggregate('"load"', () => -2), b.aggregate('"load"', () => 6)];
  expect(await samples(a)).toEqual(['hearsay_gossip_zone_info{zone="east"} 1']);
  expect(await samples(b)).toEqual([]);
  await cluster.run(() => Promise.all([a.start(), b.start(), load.next()]));
  expect((await samples(a)).slice(1)).toEqual(
    Object.entries({ count: load.count, sum: load.sum, mean: load.mean, min: -2, max: 6 }).map(
      ([statistic, value]) =>
        `hearsay_gossip_aggregate{name="\\"load\\"",statistic="${statistic}"} ${value}`,
    ),
  );
});

test("a node without a name has metrics before it starts", async () => {
  expect(await statusesOf(createHandler(createGossip()))).toEqual([503, 503, 200]);
});

test("the dashboard, its routes and its option are refused with the reason", async () => {
  const handler = createHandler(createGossip(), { base: "/ops" });
  for (const path of ["/ops/", "/ops/v1/members"]) {
    const answer = await get(handler, path);
    expect([answer.status, await answer.text()]).toEqual([
      404,
      expect.stringContaining("need a member list"),
    ]);
  }
  expect(() => createHandler(createGossip(), { showValues: true })).toThrow("has no dashboard");
});
