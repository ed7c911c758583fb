// Push-sum computes the average of 1,000 values without a coordinator.
// In each round, every simulated node sends half of its sum and weight to one random peer.
import { PushSum } from "hearsay/aggregation";
import { Crowd } from "hearsay/sim";

const ROUND_MS = 100;

// The nodes have the values 1 to 1,000, so the average is 500.5.
const crowd = new Crowd({
  seed: 1,
  size: 1000,
  tenants: ({ self, oracle }) => [
    new PushSum({
      aggregate: "load",
      value: self + 1,
      sampler: oracle,
      config: { intervalMs: ROUND_MS, cycles: 100 },
    }),
  ],
});

for (let round = 0; round <= 40; round++) {
  if (round % 10 === 0) {
    const estimates = crowd.live.map((node) => {
      const { sum, weight } = crowd.tenant(node, 0).mass;
      return sum / weight;
    });
    const [min, max] = [Math.min(...estimates).toFixed(1), Math.max(...estimates).toFixed(1)];
    console.log(`round ${round}: all estimates are between ${min} and ${max}`);
  }
  crowd.round(ROUND_MS);
}
