import { bytesEncoding } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import type { EventStream } from "../server/event-stream.ts";
import { topicRoutes } from "./topic-routes.ts";

test("a slow client of a stream never slows the publisher, and is told what it missed", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [publisher, agent] = await cluster.form(["a", "b"]);
    const routes = topicRoutes(agent, { take: () => () => {} } as never);
    const follow = routes.find(({ operation }) => operation === "followTopic")!;
    const { body } = await follow.serve({ method: "GET" } as never, { topic: "t" });
    await agent.topic("t").ready();
    const topic = publisher.topic("t", { encoding: bytesEncoding });
    const began = cluster.now();
    for (let i = 0; i < 200; i++) await topic.publish(new Uint8Array(100_000));
    await cluster.until(() => agent.topic("t").view().delivered === 200);
    expect(cluster.now() - began).toBeLessThan(2000);
    const frames = body as EventStream;
    expect((await frames.next()).value).toContain('"open"');
    expect((await frames.next()).value).toContain('"missed"');
  });
});
