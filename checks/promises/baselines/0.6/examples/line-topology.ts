// Gossip on a line of eight nodes, where each node can reach only its two neighbours.
// Gossip goes to random members, so most packets are lost here. An update from one end of the line
// travels further if each node retransmits it more often.
import assert from "node:assert/strict";
import { Cluster } from "hearsay/sim";

const names = Array.from({ length: 8 }, (_, i) => `n${i}`);

for (const retransmitMult of [4, 16]) {
  const heard = new Map<string, number>();
  const cluster = new Cluster({
    seed: 3,
    network: { latencyMs: 5 },
    membership: { retransmitMult },
    onEvent: ({ at, node, event }) => {
      if (event.type === "update" && event.member.name === "n0") heard.set(node, at);
    },
  });
  cluster.form(names);
  cluster.runUntilAgreed(60_000);
  cluster.world.run(20_000);

  for (const [i, from] of names.entries()) {
    for (const [j, to] of names.entries()) if (Math.abs(i - j) > 1) cluster.world.cut(from, to);
  }
  const began = cluster.world.now;
  cluster.setTags("n0", new Map([["news", "from the far end"]]));
  cluster.world.run(15_000);

  const after = (at?: number) =>
    at === undefined ? "not yet" : `${((at - began) / 1000).toFixed(1)} s`;
  const line = names.map((name) => `${name} ${after(heard.get(name))}`);
  console.log(`retransmitMult ${retransmitMult}:  ${line.join("   ")}`);
  if (retransmitMult === 16) assert.equal(heard.size, names.length, "all nodes have the update");
}
