/**
 * Assembles the protocols of a gossip node.
 *
 *     plumtree               Repaired(Plumtree)         over HyParView
 *     push, pull, pushpull   Repaired(LargeRumors)      over PeerSampling
 * @module
 */
import { hasHandshake } from "../../core/codec/index.ts";
import {
  borrowedLetter,
  NodeMachine,
  PeerTable,
  resolveCompositionConfig,
} from "../../core/composition/index.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import { checkNames, optionError } from "../../core/kernel/index.ts";
import type {
  Address,
  HearsayError,
  PeerId,
  PeerSampler,
  Tenant,
} from "../../core/kernel/index.ts";
import {
  GOSSIP_PLUMTREE,
  GOSSIP_RUMOR,
  LargeRumors,
  maxLinkedPayload,
  NamedSenders,
  originOfRun,
  Plumtree,
  Repaired,
  resolvePlumtreeConfig,
  resolveRepairConfig,
  resolveRumorConfig,
} from "../../protocols/topics/broadcast/index.ts";
import type {
  PlumtreeConfig,
  RecentLog,
  RumorConfig,
} from "../../protocols/topics/broadcast/index.ts";
import {
  entryOf,
  GOSSIP_HYPARVIEW,
  GOSSIP_SAMPLING,
  HyParView,
  PeerInquiries,
  PeerSampling,
  resolveHyParViewConfig,
  resolvePeerSamplingConfig,
} from "../../protocols/topics/overlay/index.ts";
import type {
  HyParViewConfig,
  PeerEntry,
  PeerSamplingConfig,
} from "../../protocols/topics/overlay/index.ts";
import type { Ports } from "../host/clock.ts";
import { datagramBytesOf } from "../machine/node-wire.ts";
import type { NodeWire } from "../machine/node-wire.ts";
import type { CheckedGossipOptions } from "./gossip-options.ts";

/** Each process has its own origin, so one epoch is enough. */
const GOSSIP_EPOCH = 1;

export interface GossipConfigs {
  readonly composition: CompositionConfig;
  readonly datagramBytes: number;
  readonly hyparview: HyParViewConfig;
  readonly plumtree: PlumtreeConfig;
  readonly sampling: PeerSamplingConfig;
  readonly rumor: RumorConfig;
  readonly repair: ReturnType<typeof resolveRepairConfig>;
}

interface Protocols {
  readonly overlay: Tenant;
  readonly broadcast: Tenant;
  readonly view: PeerSampler & { readonly members: readonly PeerId[] };
  readonly log: RecentLog;
}

export interface GossipMachine extends Protocols {
  readonly machine: NodeMachine;
  readonly table: PeerTable;
  readonly repair: GossipConfigs["repair"];
  readonly maxPayloadBytes: number;
  readonly ownTenants: readonly string[];
  readonly warnings: readonly HearsayError[];
  readonly peers: () => PeerEntry[];
}

/** @throws HearsayError `ERR_OPTION` */
export function gossipConfigs(options: CheckedGossipOptions, wire: NodeWire): GossipConfigs {
  const { protocol } = options;
  const isTree = protocol === "plumtree";
  for (const unused of isTree
    ? (["sampling", "rumor"] as const)
    : (["hyparview", "plumtree"] as const)) {
    if (options[unused] === undefined) continue;
    throw optionError(
      unused,
      `none with the protocol "${protocol}"`,
      Object.keys(options[unused]).join(", "),
    );
  }
  checkNames(options.sampling ?? {}, { ...resolvePeerSamplingConfig(), preset: true }, "sampling");
  const composition = resolveCompositionConfig(options.composition);
  const packetBytes = datagramBytesOf(composition.packetBytes, wire.envelope.overheadBytes);
  return {
    composition,
    datagramBytes: packetBytes,
    hyparview: resolveHyParViewConfig({ ...GOSSIP_HYPARVIEW, ...options.hyparview }),
    plumtree: resolvePlumtreeConfig({ ...GOSSIP_PLUMTREE, ...options.plumtree }),
    sampling: resolvePeerSamplingConfig({ ...GOSSIP_SAMPLING, ...options.sampling }),
    rumor: resolveRumorConfig({
      packetBytes,
      ...GOSSIP_RUMOR,
      ...options.rumor,
      ...(!isTree && { direction: protocol }),
    }),
    repair: resolveRepairConfig({ packetBytes, ...options.repair }),
  };
}

export function makeGossipMachine(
  options: CheckedGossipOptions,
  wire: NodeWire,
  address: Address,
  { clock, rng }: Ports,
): GossipMachine {
  const configs = gossipConfigs(options, wire);
  const self = { name: options.name ?? address, address };
  const origin = originOfRun(self.name, rng);
  const peers = new PeerTable();
  const protocols = (options.protocol === "plumtree" ? trees : rumors)(
    self,
    origin,
    peers,
    configs,
  );
  const { overlay, broadcast, view, log } = protocols;
  const holds = (number: number): boolean => log.has({ origin, epoch: GOSSIP_EPOCH, number });
  const isStandalone = Array.isArray(options.seeds) && options.seeds.length === 0;
  const asking = { origin, epoch: GOSSIP_EPOCH, peers, view, holds, isStandalone };
  const inquiries = new PeerInquiries(asking, ({ first, last, ...run }) => {
    const origins = [{ ...run, floor: 0, ranges: [first, last] }];
    const hasAll = !log.isBehind({ complete: false, origins });
    return { type: "inquiryReply", ...self, overlay: overlay.name, hasAll };
  });
  const { datagramBytes, composition } = configs;
  const own = options.tenants({
    ...self,
    peers,
    sampler: options.protocol === "plumtree" ? view : withUnknownChannels(view),
    epoch: clock.epochSeconds(),
    now: clock.now(),
    datagramBytes,
  });
  if (!Array.isArray(own)) throw optionError("tenants", "a function that returns an array", own);
  const machine = new NodeMachine({
    ...self,
    peers,
    tenants: [overlay, broadcast, inquiries, ...own],
    own,
    envelopeBytes: wire.envelope.overheadBytes,
    hasHandshake: hasHandshake(wire.sealing),
    config: composition,
  });
  return {
    ...protocols,
    machine,
    table: peers,
    repair: configs.repair,
    maxPayloadBytes: maxLinkedPayload(Math.min(composition.maxFrameBytes, configs.repair.maxBytes)),
    ownTenants: own.map(({ name }) => name),
    warnings: own.flatMap((tenant) => borrowedLetter(tenant) ?? []),
    peers: () => view.members.map((peer) => entryOf(peer, peers)),
  };
}

/** Peer sampling exchanges only names and addresses, whereas links also announce channels. */
function withUnknownChannels(view: PeerSampler): PeerSampler {
  return {
    hasUnknownChannels: true,
    get size() {
      return view.size;
    },
    sample: (count, except, rng) => view.sample(count, except, rng),
  };
}

function trees(
  self: PeerEntry,
  origin: string,
  peers: PeerTable,
  configs: GossipConfigs,
): Protocols {
  const overlay = new HyParView({ self, peers, config: configs.hyparview });
  const plumtree: Plumtree = new Plumtree({
    name: origin,
    epoch: GOSSIP_EPOCH,
    peers,
    frameBytes: configs.composition.maxFrameBytes,
    config: configs.plumtree,
    kept: (id) => broadcast.log.get(id),
  });
  const broadcast = new Repaired(plumtree, {
    ...configs.repair,
    sampler: overlay.active,
    overlay: overlay.name,
  });
  return { overlay, broadcast, view: overlay.active, log: broadcast.log };
}

function rumors(
  self: PeerEntry,
  origin: string,
  peers: PeerTable,
  configs: GossipConfigs,
): Protocols {
  const overlay = new PeerSampling({ self, peers, config: configs.sampling });
  const rumor = new LargeRumors({
    name: origin,
    epoch: GOSSIP_EPOCH,
    sampler: overlay,
    frameBytes: configs.composition.maxFrameBytes,
    config: configs.rumor,
  });
  const repaired = new Repaired(rumor, { ...configs.repair, sampler: overlay });
  const broadcast = new NamedSenders(repaired, { name: self.name, peers });
  return { overlay, broadcast, view: overlay, log: repaired.log };
}
