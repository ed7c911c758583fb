/** The protocols of `createGossip`, for a `Crowd` or a `World`. */
import type { Peers, Rng, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { GOSSIP_PLUMTREE, Plumtree } from "../../../hearsay/src/gossip/plumtree/index.ts";
import { GOSSIP_RUMOR, LargeRumors } from "../../../hearsay/src/gossip/rumor-mongering/index.ts";
import { NamedSenders, originOfRun } from "../../../hearsay/src/gossip/broadcast/index.ts";
import { Repaired } from "../../../hearsay/src/gossip/repair/index.ts";
import type { PlumtreeOptions } from "../../../hearsay/src/gossip/plumtree/index.ts";
import type { RumorConfig } from "../../../hearsay/src/gossip/rumor-mongering/index.ts";
import { GOSSIP_HYPARVIEW, HyParView } from "../../../hearsay/src/gossip/hyparview/index.ts";
import { GOSSIP_SAMPLING, PeerSampling } from "../../../hearsay/src/gossip/peer-sampling/index.ts";
import type { PeerEntry } from "../../../hearsay/src/gossip/overlay/index.ts";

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
