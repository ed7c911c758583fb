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

test("a lone node says why ready() waits, and ready() resolves with a second node", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    let ready: Promise<void> | undefined;
    const a = await cluster.launch({ name: "a" }, (node) => {
      ready = node.topic("news").ready();
    });
    const troubles = troublesOf(a);
    await cluster.sleep("30s");
    await cluster.launch({ name: "b", seeds: ["a"] });
    await ready;
    await a.topic("sport").ready();
    await cluster.sleep("30s");
    expect(troubles).toEqual([expect.stringMatching(/^ERR_TIMEOUT: ready\(\) of topic "news"/u)]);
  });
});
