// One call simulates a rumor on a topology, and returns its reach after each round.
import { RumorMongering } from "hearsay/broadcast";
import { line } from "hearsay/overlay";
import { simulateBroadcast } from "hearsay/sim";

// A number as the topology means a full mesh of that many nodes.
for (const [title, topology] of Object.entries({ "full mesh": 8, line: line(8) })) {
  const { history, messages } = simulateBroadcast({
    seed: 1,
    topology,
    protocol: ({ name, epoch, sampler }) =>
      new RumorMongering({ name, epoch, sampler, config: { fanout: 2, k: 8 } }),
  });
  console.log(
    `${title}: reach ${history.map(({ reach }) => reach).join(", ")} with ${messages} messages`,
  );
}
