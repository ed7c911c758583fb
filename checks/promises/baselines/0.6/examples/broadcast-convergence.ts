// Measures how often and how fast a rumor reaches 25 nodes, over ten seeds on three networks.
import { RumorMongering } from "hearsay/broadcast";
import { simulateBroadcast } from "hearsay/sim";

const networks = { perfect: {}, "20% loss": { loss: 0.2 }, "500 ms jitter": { jitterMs: 500 } };

for (const [title, network] of Object.entries(networks)) {
  const runs = Array.from({ length: 10 }, (_, seed) =>
    simulateBroadcast({
      seed,
      topology: 25,
      network,
      protocol: ({ name, epoch, sampler }) =>
        new RumorMongering({ name, epoch, sampler, config: { fanout: 3, k: 16 } }),
    }),
  );
  const complete = runs.filter(({ reach, nodes }) => reach === nodes);
  const mean = complete.reduce((sum, { rounds }) => sum + rounds, 0) / complete.length;
  console.log(`${title}: ${complete.length} of 10 runs converge, in ${mean.toFixed(1)} rounds`);
}
