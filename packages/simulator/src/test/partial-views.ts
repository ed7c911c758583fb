/** The protocols of `createGossip`, for a `Crowd` or a `World`. */
import type { Peers, Rng, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import {
  GOSSIP_PLUMTREE,
  GOSSIP_RUMOR,
  LargeRumors,
  NamedSenders,
  originOfRun,
  Plumtree,
  Repaired,
} from "../../../hearsay/src/protocols/topics/broadcast/index.ts";
import type {
  PlumtreeOptions,
  RumorConfig,
} from "../../../hearsay/src/protocols/topics/broadcast/index.ts";
import {
  GOSSIP_HYPARVIEW,
  GOSSIP_SAMPLING,
  HyParView,
  PeerSampling,
} from "../../../hearsay/src/protocols/topics/overlay/index.ts";
import type { PeerEntry } from "../../../hearsay/src/protocols/topics/overlay/index.ts";

export type Protocol = "plumtree" | RumorConfig["direction"];

export function partialViewTenants(
  protocol: Protocol,
  self: PeerEntry,
  peers: Peers,
  rng: Rng,
): Tenant[] {
  const run = { name: originOfRun(self.name, rng), epoch: 0 };
  if (protocol === "plumtree") {
    const overlay = new HyParView({ self, peers, config: GOSSIP_HYPARVIEW });
    const kept: PlumtreeOptions["kept"] = (id) => repaired.log.get(id);
    const tree = new Plumtree({ ...run, peers, config: GOSSIP_PLUMTREE, kept });
    const repaired = new Repaired(tree, { sampler: overlay.active, overlay: overlay.name });
    return [overlay, repaired];
  }
  const sampler = new PeerSampling({ self, peers, config: GOSSIP_SAMPLING });
  const rumors = new LargeRumors({
    ...run,
    sampler,
    config: { ...GOSSIP_RUMOR, direction: protocol },
  });
  return [sampler, new NamedSenders(new Repaired(rumors, { sampler }), { name: self.name, peers })];
}
