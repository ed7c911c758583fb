/** Gossip nodes with rumors, whose publishers send as fast as `publish()` allows. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { GossipStage } from "../test/gossip-stage.ts";
import type { Listener } from "../test/gossip-stage.ts";

/** Publishes strings of 100 bytes, and returns their rate per second. */
async function flood(stage: GossipStage, publishers: Listener[], seconds: number): Promise<number> {
  const [before, end] = [stage.published, stage.cluster.now() + 1000 * seconds];
  await Promise.all(
    publishers.map(async ({ gossip }) => {
      const news = gossip.topic("news");
      while (stage.cluster.now() < end) await news.publish(String(++stage.published).padEnd(98));
    }),
  );
  return (stage.published - before) / seconds;
}

/** The number of messages that nodes lack in the end, and all reports. */
async function lossesOf(stage: GossipStage, nodes: Listener[]): Promise<unknown[]> {
  await stage.cluster.sleep("15s");
  const lacking = nodes.reduce((sum, { got }) => sum + stage.published - got.size, 0);
  return [lacking, ...nodes.flatMap(({ missed, troubles }) => [missed, troubles].flat())];
}

describe.each(["push", "pull", "pushpull"] as const)("%s", (protocol) => {
  test("one publisher sustains 1,000 messages a second", () =>
    GossipStage.run({ protocol }, async (stage) => {
      stage.cluster.links.setLatency(20);
      const nodes = await stage.form(sized(4, 20));
      await stage.cluster.sleep("5s");
      await flood(stage, nodes.slice(-1), 2);
      expect(await flood(stage, nodes.slice(-1), 4)).toBeGreaterThanOrEqual(1000);
      expect(await lossesOf(stage, nodes)).toEqual([0]);
      const bytes = nodes.reduce((sum, { gossip }) => sum + gossip.stats().bytesSent, 0);
      expect(bytes / stage.published / (nodes.length - 1)).toBeLessThan(350);
    }));
});

test("publishers share the rate that repair can follow", () =>
  GossipStage.run({ protocol: "push" }, async (stage) => {
    const nodes = await stage.form(3);
    await flood(stage, nodes, 2);
    expect(await flood(stage, nodes, 3)).toBeLessThan(1200);
    expect(await lossesOf(stage, nodes)).toEqual([0]);
  }));

test.each([{ response: "blind" }, { interest: "coin", k: 2, judged: "atOnce" }, {}] as const)(
  "announced rumors arrive without repair, and then cool (%o)",
  (rumor) =>
    GossipStage.run(
      { protocol: "push", rumor: { ...rumor, expiry: "none" }, repair: { intervalMs: 3_600_000 } },
      async (stage) => {
        const [ann, bob] = (await stage.form(2)) as [Listener, Listener];
        await stage.cluster.sleep("5s");
        for (let i = 0; i < 30; i++) await ann.gossip.topic("news").publish(String(i).padEnd(400));
        await stage.cluster.sleep(300);
        expect(bob.got.size).toBe(30);
        await stage.cluster.sleep("3s");
        const before = ann.gossip.stats().bytesSent;
        await stage.cluster.sleep("1s");
        expect(ann.gossip.stats().bytesSent - before).toBeLessThan(400);
      },
    ),
);

test("the link of a large message closes, although rumors keep arriving in datagrams", () =>
  GossipStage.run({ protocol: "pushpull" }, async (stage) => {
    const nodes = await stage.form(2);
    const links = () => nodes.map(({ gossip }) => gossip.stats().links);
    await nodes[0]!.gossip.topic("news").publish("large".repeat(2000));
    await stage.cluster.until(() => nodes[1]!.got.size === 1);
    expect(links()).toEqual([1, 1]);
    await stage.cluster.sleep("30s");
    expect(links()).toEqual([0, 0]);
  }));
