/**
 * Assembles the protocols of a gossip node.
 *
 *     plumtree               ReliableBroadcast(Plumtree)      over HyParView
 *     push, pull, pushpull   ReliableBroadcast(LargeRumors)   over PeerSampling
 *
 * `MapRelay` and `AggregateRelay` add maps and aggregates to either overlay.
 * @module
 */
import { hasHandshake, TYPE_BYTE, utf8Size } from "../../../core/codec/index.ts";
import {
  borrowedLetter,
  NodeMachine,
  PeerTable,
  resolveCompositionConfig,
} from "../../../core/composition/index.ts";
import type { CompositionConfig } from "../../../core/composition/index.ts";
import {
  checkNames,
  MAX_NAME_BYTES,
  nameWithoutProcessId,
  optionError,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  HearsayError,
  PeerId,
  PeerSampler,
  Tenant,
} from "../../../core/kernel/index.ts";
import {
  Addressed,
  ADDRESSEE_BYTES,
  maxLinkedPayload,
  NamedSenders,
  originOfRun,
} from "../../broadcast/index.ts";
import { GOSSIP_PLUMTREE, Plumtree, resolvePlumtreeConfig } from "../../plumtree/index.ts";
import { GOSSIP_RUMOR, LargeRumors, resolveRumorConfig } from "../../rumor-mongering/index.ts";
import { ReliableBroadcast, RUN_EPOCH } from "../../reliable-broadcast/index.ts";
import { resolveRepairConfig } from "../../repair/index.ts";
import type { PlumtreeConfig } from "../../plumtree/index.ts";
import type { ReliableBroadcastOptions } from "../../reliable-broadcast/index.ts";
import { messageOf } from "../../reliable-broadcast/log-entry.ts";
import type { RepairConfig } from "../../repair/index.ts";
import type { RumorConfig } from "../../rumor-mongering/index.ts";
import { GOSSIP_HYPARVIEW, resolveNodeHyParView, ZoneBias } from "../../hyparview/index.ts";
import { resolveNodeSampling, resolvePeerSamplingConfig } from "../../peer-sampling/index.ts";
import { seedDelayMs } from "../../bootstrap/api/seeds.ts";
import { KnownPeers, MemberNodes, PeerFinder } from "../../peer-finder/index.ts";
import type { HyParViewConfig } from "../../hyparview/index.ts";
import type { PeerEntry } from "../../overlay/index.ts";
import type { PeerSamplingConfig } from "../../peer-sampling/index.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import { datagramBytesOf } from "../../../runtime/driver/node-wire.ts";
import type { NodeWire } from "../../../runtime/driver/node-wire.ts";
import { makeTenants } from "../../../runtime/options/own-tenants.ts";
import { AggregateRelay, enveloped } from "../../aggregate-relay/index.ts";
import { resolveAveragingConfig } from "../../aggregation/protocol/index.ts";
import type { AveragingConfig } from "../../aggregation/protocol/index.ts";
import { MapRelay } from "../../map-relay/index.ts";
import { withinHeap } from "../../maps/api/map-options.ts";
import type { MapsConfig } from "../../maps/protocol/index.ts";
import { resolveGossipMaps } from "./gossip-map-options.ts";
import { ApplicationPeers } from "./application-peers.ts";
import type { CheckedGossipOptions } from "./gossip-options.ts";
import { CallingHyParView } from "./roll-call-probes.ts";
import { SampledView } from "./sampled-view.ts";
import { unmetNeeds } from "./tenant-needs.ts";

/** The size of the `NamedSenders` header, excluding the name. */
const SENDER_BYTES = 4;
/** The maximum length of an origin if the node is named after its address. */
const UNNAMED_BYTES = 64;
/**
 * Without skipping, the random walks of shuffles would make up more than a quarter of an idle
 * node's packets.
 */
const SKIPPED_SHUFFLES = 3;

export interface GossipConfigs {
  readonly composition: CompositionConfig;
  readonly datagramBytes: number;
  readonly zone: string | undefined;
  readonly hyparview: HyParViewConfig;
  readonly plumtree: PlumtreeConfig;
  readonly sampling: PeerSamplingConfig;
  readonly rumor: RumorConfig;
  readonly repair: RepairConfig;
  readonly maps: MapsConfig;
  readonly aggregates: AveragingConfig;
}

interface Protocols {
  readonly overlay: Tenant;
  readonly broadcast: Tenant;
  readonly view: PeerSampler & { readonly members: readonly PeerId[] };
  readonly known: KnownPeers;
  /** The `ReliableBroadcast` machine, which `broadcast` may wrap. */
  readonly reliable: ReliableBroadcast;
  /**
   * Whether the node at an address is in this node's zone. It is set only if this node has a zone.
   */
  readonly isInZone?: (address: Address) => boolean;
}

/** The options of `ReliableBroadcast` that do not depend on the overlay. */
type CommonOptions = Omit<ReliableBroadcastOptions, "view" | "known" | "overlay"> & {
  readonly findings: () => PeerFinder;
};

export interface GossipMachine extends Protocols {
  readonly machine: NodeMachine;
  readonly table: PeerTable;
  readonly finder: PeerFinder;
  /**
   * The map relay, or `undefined` if one of the application's protocols uses its channel letter.
   */
  readonly maps: MapRelay | undefined;
  /**
   * The aggregate relay, or `undefined` if one of the application's protocols uses its channel
   * letter.
   */
  readonly aggregates: AggregateRelay | undefined;
  readonly repair: GossipConfigs["repair"];
  readonly maxPayloadBytes: number;
  readonly ownTenants: readonly Tenant[];
  readonly warnings: readonly HearsayError[];
  readonly peers: () => PeerEntry[];
  readonly crossZoneBytesSent: () => number;
}

/** @throws HearsayError `ERR_OPTION` */
export function gossipConfigs(
  options: CheckedGossipOptions,
  wire: NodeWire,
  { heapBytes }: Ports,
): GossipConfigs {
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
  const nameBytes = options.name === undefined ? UNNAMED_BYTES : utf8Size(options.name);
  // The bytes that remain in a packet after the headers that name its sender and its receiver.
  const namedBytes = Math.max(
    MAX_NAME_BYTES,
    packetBytes - SENDER_BYTES - nameBytes - ADDRESSEE_BYTES,
  );
  return {
    composition,
    datagramBytes: packetBytes,
    zone: options.zone,
    hyparview: resolveNodeHyParView({ ...GOSSIP_HYPARVIEW, ...options.hyparview }),
    plumtree: resolvePlumtreeConfig({ ...GOSSIP_PLUMTREE, ...options.plumtree }),
    sampling: resolveNodeSampling(options.sampling),
    rumor: resolveRumorConfig({
      packetBytes: namedBytes,
      ...GOSSIP_RUMOR,
      ...options.rumor,
      ...(!isTree && { direction: protocol }),
    }),
    repair: resolveRepairConfig({ packetBytes: namedBytes, ...options.repair }),
    maps: withinHeap(resolveGossipMaps(options.maps), heapBytes).config,
    aggregates: resolveAveragingConfig({ quantiles: true, ...options.aggregates }),
  };
}

export function makeGossipMachine(
  options: CheckedGossipOptions,
  wire: NodeWire,
  address: Address,
  ports: Ports,
): GossipMachine {
  const { clock, rng } = ports;
  const configs = gossipConfigs(options, wire, ports);
  const { datagramBytes, composition, repair } = configs;
  const origin = originOfRun(options.name ?? address, rng);
  const self = { name: options.name ?? origin, address };
  const peers = new PeerTable();
  const common: CommonOptions = {
    origin,
    peers,
    repair,
    frameBytes: composition.maxFrameBytes,
    findings: () => finder,
    isStandalone: Array.isArray(options.seeds) && options.seeds.length === 0,
    wallMs: clock.wallMs?.() ?? 1000 * clock.epochSeconds(),
    now: clock.now(),
  };
  const protocols = (options.protocol === "plumtree" ? trees : rumors)(self, common, configs);
  const { overlay, broadcast, view, known, reliable, isInZone } = protocols;
  const finder: PeerFinder = new PeerFinder({
    self,
    origin,
    known,
    overlay: overlay.name,
    source: options.discovery !== undefined ? "discovery" : common.isStandalone ? "none" : "seeds",
    listsAll: options.discovery?.listsAll === true,
    streamsOnly: composition.streamsOnly,
    retryMs: (searches, random) => seedDelayMs(options.seedRetryMs, searches, random),
    describe: (now) => ({ time: reliable.clock.stampAt(now), maps: relay.advertise() }),
  });
  const own = makeTenants(options.tenants, {
    name: options.name ?? address,
    address,
    peers: new ApplicationPeers(peers),
    sampler: options.protocol === "plumtree" ? view : withUnknownChannels(view),
    epoch: clock.epochSeconds(),
    now: clock.now(),
    datagramBytes,
    tagsOf: () => undefined,
    metadataOf: () => undefined,
  });
  const relay = new MapRelay({
    name: self.name,
    peers,
    view,
    known,
    overlay: options.protocol === "plumtree" ? overlay.name : undefined,
    isInZone,
    config: configs.maps,
    epoch: clock.epochSeconds(),
  });
  const maps = unlessTaken(own, relay);
  const naming = { name: self.name, peers, datagramBytes };
  const aggregates = unlessTaken(
    own,
    new AggregateRelay({ self, peers, view, config: configs.aggregates }),
  );
  const relays = [maps ?? [], aggregates ? enveloped(aggregates, naming) : []].flat();
  let crossZoneBytes = 0;
  const meter = (to: Address, bytes: number): void => {
    if (isInZone?.(to) === false) crossZoneBytes += bytes;
  };
  const machine = new NodeMachine({
    ...self,
    peers,
    tenants: [overlay, broadcast, finder, new MemberNodes(own), ...relays, ...own],
    own,
    overlay,
    meter: isInZone && meter,
    envelopeBytes: wire.envelope.overheadBytes,
    hasHandshake: hasHandshake(wire.sealing),
    config: composition,
  });
  return {
    ...protocols,
    machine,
    table: peers,
    finder,
    maps,
    aggregates,
    repair,
    maxPayloadBytes: maxLinkedPayload(Math.min(composition.maxFrameBytes, repair.maxBytes)),
    ownTenants: own,
    warnings: [
      ...own.flatMap((tenant) => borrowedLetter(tenant) ?? []),
      ...unmetNeeds(own, overlay),
    ],
    crossZoneBytesSent: () => crossZoneBytes,
    peers: () =>
      view.members.map((peer) => ({
        name: nameWithoutProcessId(peers.nameOf(peer)),
        address: peers.addressOf(peer),
      })),
  };
}

/**
 * Returns the relay, unless one of the application's protocols uses its channel letter. The
 * node then starts without the relay, and emits `trouble` for the borrowed letter.
 */
function unlessTaken<T extends Tenant>(own: readonly Tenant[], relay: T): T | undefined {
  const { channel } = relay.wire;
  const letter = channel?.charCodeAt(0);
  const isTaken = own.some(
    ({ wire }) =>
      wire.channel === channel ||
      wire.messages.some(({ prefix }) => prefix[0] === TYPE_BYTE.user && prefix[1] === letter),
  );
  return isTaken ? undefined : relay;
}

/**
 * Marks the channels of the view's peers as unknown, because peer sampling exchanges only names and
 * addresses, whereas links also announce channels.
 */
function withUnknownChannels(view: PeerSampler): PeerSampler {
  return {
    hasUnknownChannels: true,
    get size() {
      return view.size;
    },
    sample: (count, except, rng) => view.sample(count, except, rng),
  };
}

function trees(self: PeerEntry, common: CommonOptions, configs: GossipConfigs): Protocols {
  const { origin, peers, frameBytes } = common;
  const { zone } = configs;
  const overlay: CallingHyParView = new CallingHyParView(
    {
      self,
      peers,
      config: configs.hyparview,
      skippedShuffles: SKIPPED_SHUFFLES,
      ...(zone !== undefined && { bias: (views) => new ZoneBias(zone, views) }),
    },
    () => known,
  );
  const plumtree: Plumtree = new Plumtree({
    name: origin,
    epoch: RUN_EPOCH,
    peers,
    frameBytes,
    config: configs.plumtree,
    kept: (id) => {
      const entry = reliable.log.get(id);
      return entry && messageOf(entry);
    },
  });
  const view = overlay.active;
  const known = new KnownPeers({
    ...common,
    view,
    remembered: () => overlay.remembered,
    probedAt: () => overlay.probedAt,
  });
  const reliable = new ReliableBroadcast(plumtree, {
    ...common,
    view,
    known,
    overlay: overlay.name,
    paced: plumtree,
  });
  return {
    overlay,
    broadcast: reliable,
    view,
    known,
    reliable,
    ...(zone !== undefined && { isInZone: (address) => overlay.isInZone(address) }),
  };
}

function rumors(self: PeerEntry, common: CommonOptions, configs: GossipConfigs): Protocols {
  const { origin, peers, frameBytes } = common;
  const view: SampledView = new SampledView({ self, peers, config: configs.sampling }, () => known);
  const rumor = new LargeRumors({
    name: origin,
    epoch: RUN_EPOCH,
    sampler: view,
    frameBytes,
    config: configs.rumor,
  });
  const known = new KnownPeers({
    ...common,
    view,
    remembered: () => view.remembered,
    probedAt: () => view.probedAt,
  });
  const reliable = new ReliableBroadcast(rumor, {
    ...common,
    view,
    known,
    overlay: undefined,
  });
  const naming = { name: self.name, peers, datagramBytes: configs.datagramBytes };
  const broadcast = new Addressed(new NamedSenders(reliable, naming), naming);
  return { overlay: new Addressed(view, naming), broadcast, view, known, reliable };
}
