// A rumor spreads despite loss, delay, duplicates and a partition, in a fixed number of rounds.
import { RumorMongering } from "hearsay/broadcast";
import { simulateBroadcast } from "hearsay/sim";

const { history, network } = simulateBroadcast({
  seed: 1,
  topology: 6,
  // With a large `k`, the nodes still spread the rumor when the partition heals.
  protocol: ({ name, epoch, sampler }) =>
    new RumorMongering({ name, epoch, sampler, config: { fanout: 2, k: 32 } }),
  network: { loss: 0.2, duplicate: 0.2, latencyMs: 50, jitterMs: 200 },
  partitions: [
    {
      groups: [
        [0, 1, 2],
        [3, 4, 5],
      ],
      untilRound: 10,
    },
  ],
  rounds: 20,
});

for (const { round, reach } of history) {
  if (round % 5 === 0) console.log(`round ${round}: ${reach} of 6 nodes`);
}
const { datagrams, lost, duplicated, cut } = network;
console.log(`${datagrams} packets: ${lost} lost, ${duplicated} duplicated, ${cut} partitioned`);
