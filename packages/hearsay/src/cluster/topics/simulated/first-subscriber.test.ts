import { describe, expect, test } from "vitest";
import type { Topic } from "../../../gossip/topic/api/topic.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

describe.each(["createNode", "createGossip"] as const)("with %s", (kind) => {
  /** Runs `act` with the topic of a node that has started after "old" was published. */
  function afterRestart(
    act: (news: Topic, cluster: VirtualCluster, got: unknown[]) => Promise<void>,
    history = true,
  ): Promise<unknown[]> {
    const cluster = new VirtualCluster({ seed: 5 });
    const got: unknown[] = [];
    const start = async (name: string): Promise<Topic> => {
      // Both kinds of node have the methods that this test calls.
      const node = cluster[kind as "createNode"]({ name, seeds: ["a"] });
      node.on("trouble", ({ error }) => got.push(error.code));
      const news = node.topic("news", { history });
      await node.start();
      return news;
    };
    return cluster.run(async () => {
      const first = await start("a");
      (await start("b")).subscribe(() => {});
      await cluster.sleep("5s");
      await first.publish("old");
      await cluster.sleep("20s");
      await act(await start("restarted"), cluster, got);
      await cluster.sleep("2s");
      await first.publish("new");
      await cluster.sleep("5s");
      return got;
    });
  }

  test("a first subscriber within 30 s gets the history, and then new messages", async () => {
    const all = await afterRestart(async (news, cluster, got) => {
      await cluster.sleep("25s");
      news.subscribe(({ value }) => got.push(value));
      await news.publish("own");
    });
    expect(all).toEqual(["old", "own", "new"]);
  });

  test.for([
    [undefined, ["new"]],
    ["onMissed", ["missed 1 of a", "new"]],
  ] as const)(
    "a later first subscriber gets no history, and only onMissed is told: %s",
    async ([option, expected]) => {
      const all = await afterRestart(async (news, cluster, got) => {
        await cluster.sleep("31s");
        news.subscribe(({ value }) => got.push(value), {
          onMissed: option && (({ count, origin }) => got.push(`missed ${count} of ${origin}`)),
        });
      });
      expect(all).toEqual(expected);
    },
  );

  test.for([0, 10_000])("a publication after %i ms joins the history", async (ms) => {
    const all = await afterRestart(async (news, cluster, got) => {
      if (ms > 0) await cluster.sleep(ms);
      await news.publish("own");
      await cluster.sleep("2s");
      news.subscribe(({ value }) => got.push(value));
    });
    expect(all.toSorted()).toEqual(["new", "old", "own"]);
  });

  test("a topic that closes without a subscriber leaves its history, which then comes once", () => {
    const cluster = new VirtualCluster({ seed: 5 });
    return cluster.run(async () => {
      const create = (name: string) => cluster[kind as "createNode"]({ name, seeds: ["a"] });
      const [a, b] = [create("a"), create("b")];
      for (const node of [a, b]) await node.start();
      await b.ready();
      for (const node of [b, a]) await node.topic("news").publish(node.name);
      await cluster.sleep("2s");
      for (const expected of [["a", "b"], []]) {
        await a.topic("news").close();
        const got: unknown[] = [];
        a.topic("news").subscribe(({ value }) => got.push(value));
        await cluster.sleep("2s");
        expect(got.toSorted()).toEqual(expected);
      }
    });
  });

  test("a publisher that subscribes after 30 s gets no history", async () => {
    const all = await afterRestart(async (news, cluster, got) => {
      await news.publish("own");
      await cluster.sleep("31s");
      news.subscribe(({ value }) => got.push(value));
    });
    expect(all).toEqual(["new"]);
  });

  test("history: false skips the history", async () => {
    const all = await afterRestart(async (news, cluster, got) => {
      await cluster.sleep("12s");
      news.subscribe(({ value }) => got.push(value));
    }, false);
    expect(all).toEqual(["new"]);
  });
});
