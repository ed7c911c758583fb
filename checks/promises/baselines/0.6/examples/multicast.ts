// Compares a central sender, spanning trees and rumors on 100 simulated nodes with 10% loss.
import { branchesOf, Coordinated, RumorMongering, SpanningTree } from "hearsay/broadcast";
import { NO_PEER } from "hearsay/kernel";
import { simulateBroadcast, type BroadcastSimulation } from "hearsay/sim";

const NODES = 100;

function measure(title: string, protocol: BroadcastSimulation["protocol"]) {
  const { reach, messages } = simulateBroadcast({
    seed: 1,
    topology: NODES,
    protocol,
    network: { loss: 0.1 },
  });
  console.log(`${title}: ${messages} messages reach ${reach} nodes`);
}

measure("central sender", ({ name, epoch, sampler, index, peerOf }) => {
  const coordinator = index === 0 ? NO_PEER : peerOf(0);
  return new Coordinated({ name, epoch, sampler, coordinator });
});

// Without repair, one lost packet cuts off a whole subtree.
for (const repair of ["none", "ack", "nak"] as const) {
  measure(`tree, repair ${repair}`, ({ name, epoch, index, peerOf }) => {
    const branches = branchesOf(index, NODES, 3).map(peerOf);
    return new SpanningTree({ name, epoch, branches, config: { repair } });
  });
}

for (const direction of ["push", "pull", "pushpull"] as const) {
  measure(`rumor, ${direction}`, ({ name, epoch, sampler }) => {
    return new RumorMongering({ name, epoch, sampler, config: { direction } });
  });
}
