import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { troublesOf } from "../../../node/test/troubles.ts";

test("a topic is iterated by its messages, without one whose signal was aborted before", async () => {
  const cluster = new VirtualCluster();
  const news = (await cluster.launch({ name: "a" })).topic("news");
  const messages = news[Symbol.asyncIterator]();
  const signal = AbortSignal.abort(new Error("too late"));
  await expect(news.publish("first", { signal })).rejects.toThrow("too late");
  await cluster.run(() => news.publish("second", { signal: new AbortController().signal }));
  expect((await messages.next()).value).toMatchObject({ value: "second" });
});

test("a lost message is a trouble for a subscriber without onMissed", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  const troubles = troublesOf(b);
  const [ours, theirs] = [
    a.topic("news", { delivery: "mail" }),
    b.topic("news", { delivery: "mail" }),
  ];
  theirs.subscribe(() => {});
  await cluster.run(async () => {
    await Promise.all([ours.ready(), theirs.ready()]);
    cluster.links.block("udp");
    await ours.publish("lost");
    await cluster.until(() => troubles.length > 0);
  });
  expect(troubles).toEqual([
    expect.stringMatching(/^ERR_MISSED: 1 messages of a on topic "news" are lost.*Pass onMissed/u),
  ]);
});

test.for([{}, { discovery: "auto" }, { seeds: ["a"] }] as const)(
  "ready() resolves on a lone node, which then gets the first message of a newcomer: %j",
  async (options) => {
    const cluster = new VirtualCluster();
    await cluster.run(async () => {
      const a = await cluster.launch({ name: "a", ...options });
      const troubles = troublesOf(a);
      const got: unknown[] = [];
      a.topic("news", { history: false }).subscribe(({ value }) => got.push(value));
      await Promise.all([a.topic("news").ready(), a.topic("all", { delivery: "flood" }).ready()]);
      expect(cluster.now()).toBeLessThan(6000);
      const b = await cluster.launch({
        name: "b",
        ...("discovery" in options ? options : { seeds: ["a"] }),
      });
      await b.topic("news").publish("first");
      await b.close();
      expect([got, troubles]).toEqual([["first"], []]);
    });
  },
);

test("ready() resolves when the only other member crashes", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    await cluster.kill(b);
    const topics = [a.topic("news"), a.topic("all", { delivery: "flood" })];
    let count = 0;
    for (const topic of topics) void topic.ready().then(() => count++);
    await cluster.sleep("1m");
    expect(count).toBe(2);
  });
});

test.for(["createNode", "createGossip"] as const)("close() ends ready() with %s", async (kind) => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    cluster.pause(await cluster.launch({ name: "seed" }));
    const node = cluster[kind as "createNode"]({ name: "a", seeds: ["seed"] });
    await node.start();
    const news = node.topic("news");
    const pending = news.ready().catch((error: unknown) => error);
    await cluster.sleep("100ms");
    await news.close();
    const closed = { code: "ERR_STATE", message: expect.stringContaining("news was closed") };
    expect(await pending).toMatchObject(closed);
    await expect(news.ready()).rejects.toMatchObject(closed);
  });
});
