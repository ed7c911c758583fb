// Lifeguard keeps a node with a bad connection from declaring healthy members dead.
// The same faults hit a simulated cluster twice: with plain SWIM, and with Lifeguard.
import { Cluster } from "hearsay/sim";

// hearsay's own additions are off in both runs, so that only the two papers are compared.
const lifeguard = { lastCall: false, tcpPing: false, selfDistrust: false };
const swim = {
  ...lifeguard,
  awarenessMaxMultiplier: 1,
  nacks: false,
  confirmations: false,
  buddy: false,
};

const names = Array.from({ length: 16 }, (_, i) => `n${i}`);
const [flaky, ...healthy] = names;

for (const [title, membership] of Object.entries({ SWIM: swim, Lifeguard: lifeguard })) {
  let mistakes = 0;
  const cluster = new Cluster({
    seed: 1,
    network: { latencyMs: [1, 10] },
    membership,
    onEvent: ({ event }) => {
      if (event.type === "fail" && healthy.includes(event.member.name)) mistakes++;
    },
  });
  const { world } = cluster;
  cluster.form(names);
  world.run(10_000);

  // One node loses its connection for 12 s, five times.
  for (let outage = 0; outage < 5; outage++) {
    world.partition([[flaky], healthy]);
    world.run(12_000);
    world.repair();
    world.run(10_000);
  }

  console.log(`${title}: ${mistakes} "fail" events about healthy members`);
}
