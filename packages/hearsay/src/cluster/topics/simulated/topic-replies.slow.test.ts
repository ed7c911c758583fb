/** Readers that publish on their own topic. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const DOCUMENT = "x".repeat(60_000);

test.for([1, 2])(
  "a reader that replies on its topic loses nothing, among %i readers",
  async (count) => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 3] } });
    await cluster.run(async () => {
      const [sender, ...workers] = await cluster.form(["sender", "a", "b"].slice(0, count + 1));
      const handled = workers.map(async (worker) => {
        const jobs = worker.topic<string>("jobs");
        let done = 0;
        for await (const item of jobs.messages()) {
          if (item.type === "missed") break;
          if (item.value !== DOCUMENT) continue;
          await cluster.sleep(5);
          await jobs.publish("done");
          if (++done === 600) break;
        }
        return done;
      });
      await Promise.all(workers.map((worker) => worker.topic("jobs").ready()));
      for (let i = 0; i < 600; i++) await sender!.topic("jobs").publish(DOCUMENT);
      expect(await Promise.all(handled)).toEqual(workers.map(() => 600));
    });
  },
);

test("a loop still follows a slow reader in its own process", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [node] = await cluster.form(["a"]);
    const topic = node!.topic("jobs");
    let [read, lead] = [0, 0];
    const reading = (async () => {
      for await (const item of topic.messages()) {
        await cluster.sleep(20);
        if (item.type === "missed" || ++read === 1000) return;
      }
    })();
    for (let i = 1; i <= 1000; i++) {
      await topic.publish(DOCUMENT);
      lead = Math.max(lead, i - read);
    }
    await reading;
    expect(read).toBe(1000);
    expect(lead * DOCUMENT.length).toBeLessThan(14 << 20);
  });
});
