/** Overlays become one again after a partition that has made both sides forget each other. */
import { expect, test } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import type { Incarnation, PeerId, Tenant } from "../../../hearsay/src/core/kernel/index.ts";
import { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import {
  GOSSIP_SAMPLING,
  PeerSampling,
  SAMPLING_PRESETS,
} from "../../../hearsay/src/gossip/peer-sampling/index.ts";
import { HyParView } from "../../../hearsay/src/gossip/hyparview/index.ts";
import { RandomLinks } from "../../../hearsay/src/gossip/random-links/index.ts";
import type { SamplingPreset } from "../../../hearsay/src/gossip/peer-sampling/index.ts";
import { components } from "../research/overlay/index.ts";
import type { NodeContext } from "./node-spec.ts";
import { World } from "./world.ts";

type Overlay = (context: NodeContext) => {
  tenants: Tenant[];
  view: { readonly members: readonly PeerId[] };
};

const NAMES = Array.from({ length: 16 }, (_, i) => `n${i}`);
const SIDES = [0, 1].map((side) => NAMES.filter((_, i) => i % 2 === side));
const PARTITION_MS = sized(150_000, 3_600_000);

const hyparview: Overlay = ({ name, address, peers }) => {
  const config = { keepAliveMs: 5000, activeSize: 4, passiveSize: 4 };
  const overlay = new HyParView({ self: { name, address }, peers, config });
  return { tenants: [overlay], view: overlay.active };
};

function sampling(preset: SamplingPreset): Overlay {
  return ({ name, address, peers }) => {
    const config = { preset, viewSize: 6, maxAge: 40, intervalMs: 2000 };
    const overlay = new PeerSampling({ self: { name, address }, peers, config });
    return { tenants: [overlay], view: overlay };
  };
}

const randomLinks: Overlay = ({ name, address, peers, epoch, now }) => {
  const firstIncarnation = epoch as Incarnation;
  const membership = new Membership({ name, address, peers, firstIncarnation, now });
  const overlay = new RandomLinks({ peers, sampler: membership.sampler, awake: true });
  return { tenants: [membership, overlay], view: overlay.neighbours };
};

/** Starts all nodes, which know the address of the first node, but not its name. */
function start(overlay: Overlay): {
  world: World;
  parts: (names: string[]) => number;
  views: Map<string, () => string[]>;
} {
  const world = new World({
    seed: 1,
    peers: "each",
    keepEvents: false,
    network: { latencyMs: [1, 10] },
  });
  const views = new Map<string, () => string[]>();
  for (const name of NAMES) {
    let joining = "";
    world.add(name, {
      tenants: (context) => {
        const { tenants, view } = overlay(context);
        views.set(name, () => view.members.map((peer) => context.peers.nameOf(peer)));
        joining = tenants[0]?.name ?? "";
        return tenants;
      },
    });
    const address = world.addressOf("n0");
    const join = { type: "join", id: 1, addresses: [address], contacts: [{ address }] };
    world.command(name, joining, join);
  }
  const parts = (names: string[]): number => {
    const graph = names.map(
      (name) =>
        views
          .get(name)?.()
          .map((peer) => names.indexOf(peer)) ?? [],
    );
    return components(graph.map((view) => view.filter((index) => index >= 0))).length;
  };
  return { world, parts, views };
}

test.each<[string, Overlay]>([
  ["HyParView", hyparview],
  ["random links", randomLinks],
  ...SAMPLING_PRESETS.map((preset): [string, Overlay] => [preset, sampling(preset)]),
])("%s heals after a long partition, although the only contact has crashed", (_, overlay) => {
  const { world, parts } = start(overlay);
  world.run(20_000);
  expect(parts(NAMES)).toBe(1);
  world.partition(SIDES);
  world.crash("n0");
  world.run(PARTITION_MS);
  const live = NAMES.slice(1);
  expect(parts(live)).toBeGreaterThan(1);
  world.repair();
  for (let seconds = 0; seconds < 600 && parts(live) > 1; seconds++) world.run(1000);
  expect(parts(live)).toBe(1);
});

test.each<[string, Overlay]>([
  ["HyParView", hyparview],
  ["peer sampling", sampling("healer")],
])("%s finds a contact that returns without contacts of its own", (_, overlay) => {
  const { world, parts } = start(overlay);
  world.crash("n0");
  world.run(5000);
  expect(parts(NAMES)).toBe(NAMES.length);
  world.restart("n0");
  world.run(2000);
  expect(parts(NAMES)).toBe(1);
  world.crash("n0");
  world.run(60_000);
  world.restart("n0");
  world.run(10_000);
  expect(parts(NAMES)).toBe(1);
});

test("with maxAge, dead peers leave the views of a network that is smaller than a view", () => {
  const { world, views } = start(({ name, address, peers }) => {
    const overlay = new PeerSampling({ self: { name, address }, peers, config: GOSSIP_SAMPLING });
    return { tenants: [overlay], view: overlay };
  });
  world.run(10_000);
  for (const name of NAMES.slice(-3)) world.crash(name);
  world.run(60_000);
  const live = NAMES.slice(0, -3);
  expect(new Set(live.flatMap((name) => views.get(name)?.()))).toEqual(new Set(live));
});
