import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("without a link, floods go after two seconds, and later ones at once", async () => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a", "b"]);
  await cluster.run(async () => {
    cluster.links.block("tcp");
    const news = a.topic("news", { delivery: "flood" });
    const began = cluster.now();
    await news.publish("first");
    expect(cluster.now() - began).toBeCloseTo(2000, -1);
    void news.publish("later");
    expect(news.view()).toMatchObject({ published: 2, waiting: 0 });
  });
});

test("a topic is emptied while another still waits, and the whole queue only after both", async () => {
  const cluster = new VirtualCluster();
  const [a, b, c] = await cluster.form(["a", "b", "c"]);
  const received = { slow: 0, quick: 0 };
  b.topic("slow").subscribe(() => received.slow++);
  c.topic("quick").subscribe(() => received.quick++);
  await cluster.run(async () => {
    await Promise.all([b.topic("slow").ready(), c.topic("quick").ready(), a.topic("any").ready()]);
    cluster.pause("b", "900ms");
    const [slow, quick] = [a.topic("slow"), a.topic("quick")];
    for (let i = 0; i < 20; i++) {
      for (const topic of [slow, quick]) void topic.publish("x".repeat(100_000));
    }
    expect(quick.view().waiting).toBeGreaterThan(0);
    await quick.close();
    expect(received).toEqual({ slow: 0, quick: 20 });
    expect(slow.view().waiting).toBeGreaterThan(0);
    await a.close();
    expect(received).toEqual({ slow: 20, quick: 20 });
  });
});
