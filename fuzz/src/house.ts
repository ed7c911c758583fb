/**
 * A `House` is a node with every tenant, in virtual time. The fuzzer records real input from
 * houses, and tries hostile input on them.
 *
 *     three houses ── communicate for some seconds ──▶ seeds: the packets, streams and frames
 *                                                      of every protocol
 *     one house, in its final state ─────────────────▶ each hostile input is tried on a copy
 *
 * @module
 */
import { Averaging, PushSum } from "hearsay/aggregation";
import {
  ANTI_ENTROPY_CHANNEL,
  Exits,
  HEARTBEAT_CHANNEL,
  HYPARVIEW,
  mapMaker,
  RANDOM_LINKS,
  STATE_CHANNEL,
} from "hearsay/internal";
import { AntiEntropy, KeyedComparison, KeyedStore } from "hearsay/anti-entropy";
import type { StoreMaker } from "hearsay/anti-entropy";
import {
  Coordinated,
  DirectMail,
  Flood,
  LargeRumors,
  NamedSenders,
  Ordered,
  Plumtree,
  Repaired,
  SpanningTree,
} from "hearsay/broadcast";
import { text } from "hearsay/codec";
import { NodeMachine, PeerTable, RecordedNodeEffects } from "hearsay/composition";
import type { NodeEffect, NodeInput } from "hearsay/composition";
import type { SavedNode, SavedPeers } from "hearsay/internal";
import { HeartbeatDetection } from "hearsay/detection";
import { NO_PEER, Sfc32 } from "hearsay/kernel";
import type { Address, Channel, Incarnation, Instant, MessageType, Tenant } from "hearsay/kernel";
import { Membership } from "hearsay/membership";
import { Messaging } from "hearsay/messaging";
import { HyParView, PeerSampling, RandomLinks, Speakers } from "hearsay/overlay";
import { Requests } from "hearsay/requests";
import { ThreeWayExchange } from "hearsay/state";

/** The start time of each node, in seconds since 1970. */
const EPOCH = 1_700_000_000;
/** The start time of each node, in ms since 1970. */
export const WALL_MS: number = 1000 * EPOCH;

/** The kind name of a `KeyedStore`, which anti-entropy reconciles in addition to maps. */
export const KEYED_KIND = "keyed";
/** The limits are small, so that inputs exceed them. */
export const STORE_LIMITS = { maxEntries: 64, maxOrigins: 16, maxDepth: 8 };
export const MAP_OPTIONS = {
  replica: "ann.1",
  limits: { maxEntries: 64, maxReplicas: 16, maxRuns: 64 },
  maxDriftMs: 60_000,
  forgetAfterMs: 86_400_000,
};

/**
 * The interval is short enough for round-based protocols to run several rounds in each
 * conversation.
 */
const ROUND_MS = 500;

export interface SavedHouse {
  readonly peers: SavedPeers;
  readonly node: SavedNode;
}

export class House {
  readonly name: string;
  readonly address: Address;
  readonly membership: Membership;
  readonly machine: NodeMachine;
  /** All message types that the node's tenants can read and write in packets and on links. */
  readonly messages: readonly MessageType[];
  readonly #peers = new PeerTable();
  readonly #rng: Sfc32;
  readonly #effects = new RecordedNodeEffects();
  now: Instant;

  constructor(name: string, address: Address, now: Instant) {
    const peers = this.#peers;
    const self = { name, address };
    const membership = new Membership({
      ...self,
      peers,
      config: { preset: "local" },
      firstIncarnation: EPOCH as Incarnation,
      now,
    });
    const { sampler } = membership;
    const origin = { name, epoch: EPOCH };
    const speakers = (channel: Channel) => new Speakers(channel, peers, sampler);
    const links = new RandomLinks({ peers, sampler, awake: true });
    const tree = new Plumtree({ ...origin, overlay: RANDOM_LINKS });
    const tenants: readonly Tenant[] = [
      membership,
      new Messaging({ ...origin, peers }),
      new Requests({ name, peers }),
      new Exits(peers, membership, false),
      links,
      new HyParView({ self, peers, sampler }),
      new PeerSampling({ self, peers }),
      new Ordered(new Repaired(tree, { sampler: links.neighbours })),
      new Flood({ ...origin, overlay: HYPARVIEW }),
      new NamedSenders(new LargeRumors({ ...origin, sampler }), { name, peers }),
      new DirectMail({ ...origin, sampler }),
      new Coordinated({ ...origin, coordinator: NO_PEER, sampler }),
      new SpanningTree({ ...origin, branches: [] }),
      new Averaging({ sampler }),
      new PushSum({ aggregate: "load", value: 1, sampler }),
      new AntiEntropy({
        peers,
        sampler: speakers(ANTI_ENTROPY_CHANNEL),
        make: storeMaker(name),
        epoch: EPOCH,
        config: { intervalMs: ROUND_MS },
      }),
      new ThreeWayExchange({
        ...origin,
        peers,
        sampler: speakers(STATE_CHANNEL),
        config: { intervalMs: ROUND_MS },
      }),
      // With this `failMs`, the detector sends suspicions as soon as a member is silent.
      new HeartbeatDetection({
        ...origin,
        peers,
        sampler: speakers(HEARTBEAT_CHANNEL),
        config: { detector: "gems", intervalMs: ROUND_MS, failMs: ROUND_MS },
      }),
    ];
    this.name = name;
    this.address = address;
    this.now = now;
    this.membership = membership;
    this.messages = tenants.flatMap(({ wire }) => wire.messages);
    this.machine = new NodeMachine({ ...self, peers, tenants });
    this.#rng = new Sfc32(name.length);
  }

  /** Handles an input, and returns its effects. */
  handle(input: NodeInput): NodeEffect[] {
    this.machine.handle(input, this.now, this.#rng, this.#effects);
    return this.#effects.take();
  }

  save(): SavedHouse {
    return { peers: this.#peers.save(), node: this.machine.save() };
  }

  restore({ peers, node }: SavedHouse): void {
    this.#peers.restore(peers);
    this.machine.restore(node);
  }
}

function storeMaker(holder: string): StoreMaker {
  const makeMap = mapMaker(holder);
  return (spec) => {
    if (spec.kind !== KEYED_KIND) return makeMap(spec);
    const store = new KeyedStore<string>({
      origin: holder,
      value: text(1000),
      limits: STORE_LIMITS,
    });
    return { store, comparison: new KeyedComparison(store) };
  };
}
