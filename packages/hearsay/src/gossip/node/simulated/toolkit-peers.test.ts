/** Hand-composed overlays join a gossip node. */
import { expect, test } from "vitest";
import { NodeMachine, PeerTable } from "../../../core/composition/index.ts";
import { parseAddress } from "../../../core/kernel/index.ts";
import { HyParView } from "../../hyparview/index.ts";
import { PeerSampling } from "../../peer-sampling/index.ts";
import { MachineDriver } from "../../../runtime/driver/driver.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.each([
  ["plumtree", HyParView],
  ["pushpull", PeerSampling],
] as const)("a hand-composed overlay joins a gossip node: %s", async (protocol, Overlay) => {
  let ports!: Ports;
  const cluster = new VirtualCluster({ makeNode: (_, given) => void (ports = given) });
  // This node never starts. The driver uses its ports.
  cluster.createNode({ name: "kit" });
  const events: string[] = [];
  const errors: Error[] = [];
  const driver = new MachineDriver({
    transport: ports.transport("0.0.0.0", 7946),
    clock: ports.clock,
    rng: ports.rng,
    onEvent: ({ type }) => events.push(type),
    onTrouble: (error) => errors.push(error),
  });
  await cluster.run(() => driver.bind());
  const self = { name: "kit", address: parseAddress("10.0.0.1:7946") };
  const peers = new PeerTable();
  const overlay = new Overlay({ self, peers });
  driver.start(new NodeMachine({ ...self, peers, tenants: [overlay] }));

  const gossip = cluster.createGossip({ name: "a", protocol });
  gossip.on("trouble", ({ error }) => errors.push(error));
  await cluster.run(() => gossip.start());
  const join = { type: "join", contacts: [{ address: gossip.address }] } as const;
  driver.command<string>(overlay.name, join);
  await cluster.sleep("5s");
  expect([events[0], errors]).toEqual(["contactAnswered", []]);
  // The link of HyParView does not last, because the toolkit cannot read all messages of a gossip node.
  if (protocol === "plumtree") expect(events).toContain("neighbourUp");
  else expect(gossip.peers()).toEqual([self]);
});
