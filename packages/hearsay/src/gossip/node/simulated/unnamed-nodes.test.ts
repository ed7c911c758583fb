/** The application sees a gossip node without a name by its address, although its name on the wire has a run. */
import { expect, test } from "vitest";
import type { TenantContext } from "../../../runtime/options/tenant-context.ts";
import { createGossip } from "../../../entry/gossip.ts";
import type { GossipNode } from "../../../entry/gossip.ts";
import { NO_PEER } from "../../../core/kernel/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import { HyParView } from "../../hyparview/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const [A, B] = ["10.1.0.1:7946", "10.1.0.2:7946"] as [Address, Address];

test("events and the table of peers name the address", async () => {
  const cluster = new VirtualCluster({ seed: 1, globals: true });
  const contexts: TenantContext[] = [];
  const neighbours: string[] = [];
  for (const bind of [A, B]) {
    cluster.spawn(bind, async () => {
      const gossip = createGossip({
        bind,
        seeds: [A],
        tenants: (context) => (contexts.push(context), []),
      });
      gossip.on("neighbourUp", ({ name }) => neighbours.push(name));
      await gossip.start();
    });
  }
  await cluster.sleep("3s");
  const { name, peers } = contexts[0]!;
  const peer = peers.intern(B, B);
  peers.retain(peer);
  peers.release(peer);
  peers.setChannels(peer, peers.channelsOf(peer));
  peers.setChecksums(peer, true);
  expect([name, peers.nameOf(peer), peers.addressOf(peer), neighbours.toSorted()]).toEqual([
    A,
    B,
    B,
    [A, B],
  ]);
  expect([peers.firstNamed(B), peers.at(B), peers.nextNamed(peer)]).toEqual([peer, peer, NO_PEER]);
  expect([peers.has(peer), peers.checksums(peer), peers.partsOf(peer).port]).toEqual([
    true,
    true,
    7946,
  ]);
  expect(peers.slotOf(peer)).toBeLessThan(2);
  await cluster.close();
});

test("a protocol of the application links to a node that it knows only by its address", async () => {
  const cluster = new VirtualCluster({ seed: 1, globals: true });
  const nodes: GossipNode<HyParView[]>[] = [];
  const neighbours: string[] = [];
  for (const bind of [A, B]) {
    cluster.spawn(bind, async () => {
      const tenants = ({ name, address, peers }: TenantContext) => [
        new HyParView({ self: { name, address }, peers }),
      ];
      const gossip = createGossip({ bind, protocol: "push", tenants });
      gossip.on("neighbourUp", ({ name }) => neighbours.push(name));
      await gossip.start();
      nodes.push(gossip);
    });
  }
  await cluster.sleep("1s");
  nodes[1]!.command("hyparview", { type: "join", contacts: [{ name: A, address: A }] });
  await cluster.sleep("1s").finally(() => cluster.close());
  expect(neighbours.toSorted()).toEqual([A, B]);
});
