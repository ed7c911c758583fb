import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { troublesOf } from "../test/troubles.ts";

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

test.each([
  [{}, "tree"],
  [{}, "flood"],
  [{ discovery: "auto" }, "tree"],
  [{ seeds: ["10.9.9.9:7946"] }, "tree"],
] as const)(
  "a lone node with %j is ready for a %s topic when its search has ended",
  async (options, delivery) => {
    const cluster = new VirtualCluster();
    await cluster.run(
      async () => {
        const node = await cluster.launch({ name: "a", ...options });
        troublesOf(node);
        await node.topic("news", { delivery }).ready();
        expect(node.readyBy).toBeDefined();
      },
      { within: "40s" },
    );
  },
);

test("a subscriber that was ready alone is told what it has missed before it met the publisher", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [a, b] = [await cluster.launch({ name: "a" }), await cluster.launch({ name: "b" })];
    const news = a.topic("news", { delivery: "mail" });
    let missed = 0;
    news.subscribe(() => {}, { onMissed: ({ count }) => void (missed += count) });
    await news.ready();
    await cluster.sleep("5s");
    await b.topic("news", { delivery: "mail" }).publish("lost");
    await cluster.sleep(100);
    await b.join([a.address]);
    await cluster.until(() => missed > 0);
    expect(missed).toBe(1);
  });
});
