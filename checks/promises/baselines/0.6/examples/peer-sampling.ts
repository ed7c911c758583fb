// Gossip-based peer sampling on real sockets: each node knows only a few, changing peers.
// docs/protocols/peer-sampling.md explains it.
import { NO_PEER } from "hearsay/kernel";
import { NodeMachine, PeerTable } from "hearsay/composition";
import { nodePorts } from "hearsay/node";
import { PeerSampling, type Contact, type PeerSamplingOptions } from "hearsay/overlay";
import { Driver } from "hearsay/runtime";

// Real time: the polling interval.
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function start(name: string, contact?: Contact) {
  const { clock, rng, transport } = nodePorts();
  const driver = new Driver<PeerSampling>({
    transport: transport("127.0.0.1", 0),
    clock,
    rng,
    onEvent: () => {},
    onTrouble: console.error,
  });
  const address = await driver.bind();
  const peers = new PeerTable();
  // No node fails here, so a peer that answers late stays in the view.
  const config: PeerSamplingOptions = {
    preset: "swapper",
    viewSize: 6,
    intervalMs: 50,
    removesSilent: false,
  };
  const sampling = new PeerSampling({ self: { name, address }, peers, config });
  driver.start(new NodeMachine({ name, address, peers, tenants: [sampling] }));
  if (contact) driver.command("peerSampling", { type: "join", contacts: [contact] });
  const sample = (count: number) =>
    sampling.sample(count, NO_PEER, rng).map((peer) => peers.nameOf(peer));
  return { name, address, driver, sampling, sample };
}

const nodes = [await start("n0")];
for (let i = 1; i < 12; i++) nodes.push(await start(`n${i}`, nodes[0]));

const last = nodes[nodes.length - 1];
const drawn = new Set<string>();
while (drawn.size < nodes.length - 1) {
  for (const name of last.sample(2)) drawn.add(name);
  await pause(10);
}
console.log(`${last.name} joined through n0, and has sampled all ${drawn.size} other nodes`);
console.log(
  `the largest view has ${Math.max(...nodes.map(({ sampling }) => sampling.size))} entries`,
);

await Promise.all(nodes.map(({ driver }) => driver.stop()));
