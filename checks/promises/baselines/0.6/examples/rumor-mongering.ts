// Rumor mongering reaches almost all of 1,000 simulated nodes, and `k` trades traffic for reach.
// A node stops spreading the rumor after it has contacted `k` peers that knew the rumor already.
import { RumorMongering } from "hearsay/broadcast";
import { Crowd } from "hearsay/sim";

const payload = new TextEncoder().encode("hello");

for (const k of [1, 2, 4]) {
  let reached = 0;
  const crowd = new Crowd({
    seed: 1,
    size: 1000,
    latencyMs: [1, 10],
    tenants: ({ name, oracle }) => [
      new RumorMongering({ name, epoch: 1, sampler: oracle, config: { k, direction: "push" } }),
    ],
    onEvent: (_node, event) => {
      if (event.type === "delivered") reached++;
    },
  });

  crowd.command(crowd.live[0], "rumor", { type: "publish", topic: "news", payload });
  crowd.run(60_000);
  console.log(`k = ${k}: ${crowd.counts.sent} packets reach ${reached} of 1000 nodes`);
}
