/** What a node says after a restart is new to all, whatever its clock shows. */
import { expect, test } from "vitest";
import type { Delivery } from "../../gossip/topic/api/topic-options.ts";
import type { HearsayNode } from "../node.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";

const DELIVERIES: readonly Delivery[] = ["tree", "flood", "rumor", "mail"];

async function say(node: HearsayNode, run: string): Promise<void> {
  for (const text of [`${run} 1`, `${run} 2`]) {
    for (const delivery of DELIVERIES) {
      await node.topic<string>(delivery, { delivery }).publish(text);
    }
    node.broadcast(new TextEncoder().encode(text));
  }
}

test.each([
  ["within the same second", "0s"],
  ["with a clock that was set back", "-1h"],
])("the first messages of a node that restarts %s are heard", async (_when, step) => {
  const cluster = new VirtualCluster({ seed: 7 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"]);
    const received = new Map<string, string[]>();
    const note = (way: string, text: string): void => {
      received.set(way, [...(received.get(way) ?? []), text]);
    };
    for (const node of nodes) {
      for (const delivery of DELIVERIES) {
        const topic = node.topic<string>(delivery, { delivery });
        topic.subscribe(({ value, origin }) => {
          if (origin === "late") note(`${node.name} ${delivery}`, value);
        });
      }
      node.on("message", ({ payload }) =>
        note(`${node.name} broadcast`, new TextDecoder().decode(payload)),
      );
    }
    await cluster.sleep("3s");
    const late = cluster.createNode({ name: "late", seeds: ["a", "b"] });
    await late.start();
    await cluster.until(() => late.members().length === 4);
    await say(late, "first");
    await cluster.sleep("300ms");
    cluster.stepClock("late", step);
    const again = await cluster.restart("late");
    await cluster.until(() => again.members().length === 4);
    await say(again, "second");
    await cluster.sleep("5s");
    const all = ["first 1", "first 2", "second 1", "second 2"];
    expect(received.size).toBe(15);
    for (const [way, texts] of received) expect([way, texts.toSorted()]).toEqual([way, all]);
  });
});
