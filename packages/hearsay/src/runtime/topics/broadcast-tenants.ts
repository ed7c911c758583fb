/**
 * The protocols that carry topics: an overlay with a tree on its links, and others that need no
 * links.
 *
 *     tree     Ordered( Repaired( Plumtree ))    links of the overlay      all nodes, eventually
 *     flood    Flood                             links of the overlay      all nodes that are connected now
 *     rumor    RumorMongering                    datagrams                 nearly all nodes
 *     mail     DirectMail                        datagrams from the origin all members that they reach
 *
 *     overlay  randomLinks   chosen from the whole membership (some hundred nodes)
 *              hyparview     partial views that keep themselves (thousands)
 *
 * Messages go only to peers that understand them.
 * @module
 */
import {
  DirectMail,
  Flood,
  MAIL_CHANNEL,
  Ordered,
  Plumtree,
  Repaired,
  RUMOR_CHANNEL,
  RumorMongering,
} from "../../broadcast/index.ts";
import type {
  MailConfig,
  OrderOptions,
  PlumtreeConfig,
  RepairOptions,
  RumorConfig,
} from "../../broadcast/index.ts";
import { NO_PEER, optionError, registeredChannel } from "../../kernel/index.ts";
import type { PeerId, PeerSampler, Rng, Tenant } from "../../kernel/index.ts";
import { HYPARVIEW, HyParView, RANDOM_LINKS, RandomLinks, Speakers } from "../../overlay/index.ts";
import type { HyParViewConfig, RandomLinksConfig } from "../../overlay/index.ts";
import type { TenantContext } from "../lifecycle/tenant-context.ts";

/** How a topic's publications travel, which decides the guarantees: see docs/topics.md. */
export type Delivery = "tree" | "flood" | "rumor" | "mail";

/** Options of all topics of a node. */
export interface TopicsOptions {
  /**
   * Which links carry topics; the same on every node. `randomLinks`: a few links to random members,
   * none while no node uses a topic. `hyparview`: partial views, for thousands of nodes. @default
   * "randomLinks"
   */
  readonly overlay?: "randomLinks" | "hyparview";
  /** Options of the overlay `randomLinks`. */
  readonly randomLinks?: Partial<RandomLinksConfig>;
  /** Options of the overlay `hyparview`. */
  readonly hyparview?: Partial<HyParViewConfig>;
  /** Options of the delivery `tree`. */
  readonly plumtree?: Partial<PlumtreeConfig>;
  /**
   * Default of the option `order` of topics. With `sender`, messages of one node arrive in the
   * order in which it published them. A missing message delays later ones for at most ten seconds;
   * then the event `skipped` reports it. @default "none"
   */
  readonly order?: "none" | "sender";
  /** Options of `order: "sender"`. */
  readonly ordered?: Omit<OrderOptions, "topics">;
  /** How messages that the tree has missed are found and repaired. */
  readonly repair?: Omit<RepairOptions, "sampler" | "overlay">;
  /** Options of the delivery `rumor`. */
  readonly rumor?: Partial<RumorConfig>;
  /** Options of the delivery `mail`. */
  readonly mail?: Partial<MailConfig>;
}

/**
 * What differs from Plumtree's own defaults: announcements of some messages travel together, and the tree reacts within
 * a blink on links that take milliseconds.
 */
export const PLUMTREE_ON_SOCKETS: Partial<PlumtreeConfig> = {
  trees: "each",
  announceEveryMs: 50,
  graftAfterMs: 250,
  graftAgainMs: 200,
  replaceParent: true,
  maxKept: 4096,
};

/** Clusters in which nodes meet by membership can form two overlays whose views are full. */
export const SWAPPING: Partial<HyParViewConfig> = { swapMs: 60_000 };

/** A link of an overlay, as an application sees it. */
export interface NeighbourView {
  readonly name: string;
  readonly address: string;
  /** Whether payloads travel to it, or announcements. */
  readonly push: "eager" | "lazy";
  /** Bytes that were sent to it and are still in this process: much of a neighbour that is paused, or slow. */
  readonly backlogBytes: number;
}

/** The links of a node that carry topics. */
export interface OverlayView {
  readonly overlay: string;
  readonly neighbours: readonly NeighbourView[];
  /** Spares that are known and have no link; none where the whole membership is the spare. */
  readonly passive: readonly { readonly name: string; readonly address: string }[];
}

/** What a packet spends on a publication beside its payload, at most: names, a topic, numbers. */
const PACKET_MARGIN_BYTES = 320;

export interface CarrierBytes {
  /** Of a message in a packet. */
  readonly datagram: number;
  /** Of a payload on a link. */
  readonly linked: number;
}

/** What carries the publications of one delivery. */
export interface DeliveryCarrier {
  /** Name of the tenant. */
  readonly name: string;
  readonly maxPayloadBytes: number;
  /** Whether a publication has a link to go by, or needs none. `rng` chooses among members where there is no link. */
  readonly isReady: (rng: Rng) => boolean;
}

/** The tenants that carry topics, in one hand. */
export class BroadcastTenants {
  readonly plumtree: Plumtree;
  readonly #overlay: RandomLinks | HyParView;
  readonly #carriers: Readonly<Record<Delivery, Tenant>>;
  readonly #bytes: CarrierBytes;
  readonly #peers: TenantContext["peers"];
  readonly #neighbours: PeerSampler;
  readonly #repaired: { readonly isGreeted: boolean };
  /** Live members that carry topics. */
  readonly #company: Speakers;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: TopicsOptions, context: TenantContext, bytes: CarrierBytes) {
    const { overlay = RANDOM_LINKS } = options;
    const { name, address, epoch, peers, sampler } = context;
    const packetBytes = bytes.datagram;
    const self = { name, address };
    const links =
      overlay === HYPARVIEW
        ? new HyParView({ self, peers, sampler, config: { ...SWAPPING, ...options.hyparview } })
        : new RandomLinks({ peers, sampler, config: options.randomLinks ?? {} });
    const neighbours = links instanceof HyParView ? links.active : links.neighbours;
    this.#peers = peers;
    this.#overlay = links;
    this.#neighbours = neighbours;
    this.#company = new Speakers(registeredChannel(overlay), peers, sampler);
    this.#bytes = bytes;
    const config = { ...PLUMTREE_ON_SOCKETS, ...options.plumtree };
    this.plumtree = new Plumtree({
      name,
      epoch,
      overlay,
      config,
      peers,
      kept: (id) => repaired.log.get(id),
    });
    const repair = { packetBytes, ...options.repair, sampler: neighbours, overlay };
    const repaired = new Repaired(this.plumtree, repair);
    this.#repaired = repaired;
    this.#carriers = {
      tree: new Ordered(repaired, { ...options.ordered, topics: "named" }),
      flood: new Flood({ name, epoch, overlay }),
      rumor: new RumorMongering({
        name,
        epoch,
        sampler: new Speakers(RUMOR_CHANNEL, peers, sampler),
        config: { packetBytes, ...options.rumor },
      }),
      mail: new DirectMail({
        name,
        epoch,
        sampler: new Speakers(MAIL_CHANNEL, peers, sampler),
        config: { packetBytes, ...options.mail },
      }),
    };
  }

  get all(): readonly Tenant[] {
    return [this.#overlay as Tenant, ...Object.values(this.#carriers)];
  }

  /** Name of the tenant that wants a command `wake`, if one does. */
  get sleeper(): string | undefined {
    return this.#overlay instanceof RandomLinks ? this.#overlay.name : undefined;
  }

  /** The tenant that delivers so. */
  carrier(delivery: Delivery): DeliveryCarrier {
    const isLinked = delivery === "tree" || delivery === "flood";
    const packet = this.#bytes.datagram - PACKET_MARGIN_BYTES;
    return {
      name: this.#carriers[delivery].name,
      maxPayloadBytes: isLinked ? this.#bytes.linked : packet,
      isReady: (rng) => !isLinked || this.hasLink || !this.#hasCompany(rng),
    };
  }

  /** Whether there is a link to another node, and that node has sent what it has. */
  get hasLink(): boolean {
    return this.#neighbours.size > 0 && this.#repaired.isGreeted;
  }

  /** Whether any other live member could be linked to. */
  #hasCompany(rng: Rng): boolean {
    return this.#company.sample(1, NO_PEER, rng).length > 0;
  }

  /** @param backlogOf returns how many bytes wait on the link to a peer */
  view(backlogOf: (peer: PeerId) => number): OverlayView {
    const overlay = this.#overlay;
    const lazy = new Set(this.plumtree.lazy);
    const [links, spares] =
      overlay instanceof RandomLinks
        ? [overlay.neighbours.members, []]
        : [overlay.active.members, overlay.passive.members];
    const neighbours = links.map((peer) => {
      const { name, address } = this.#named(peer);
      return {
        name,
        address,
        push: lazy.has(peer) ? "lazy" : "eager",
        backlogBytes: backlogOf(peer),
      } as const;
    });
    return {
      overlay: overlay.name,
      neighbours,
      passive: spares.map((peer) => this.#named(peer)),
    };
  }

  #named(peer: PeerId): { name: string; address: string } {
    return { name: this.#peers.nameOf(peer), address: this.#peers.addressOf(peer) };
  }
}

const OVERLAYS: ReadonlySet<unknown> = new Set([undefined, RANDOM_LINKS, HYPARVIEW]);

/**
 * Checks what can be checked before a node is made.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkTopics(topics: TopicsOptions | false): TopicsOptions | undefined {
  if (topics === false) return undefined;
  if (typeof topics !== "object" || topics === null) {
    throw optionError("topics", "an object, or false for none", topics);
  }
  if (!OVERLAYS.has(topics.overlay)) {
    throw optionError("topics.overlay", `${RANDOM_LINKS} or ${HYPARVIEW}`, topics.overlay);
  }
  if (topics.order !== undefined && topics.order !== "none" && topics.order !== "sender") {
    throw optionError("topics.order", "none or sender", topics.order);
  }
  return topics;
}

const DELIVERIES: ReadonlySet<unknown> = new Set<Delivery>(["tree", "flood", "rumor", "mail"]);

/** @throws HearsayError `ERR_OPTION` */
export function checkDelivery(delivery: unknown): Delivery {
  if (DELIVERIES.has(delivery)) return delivery as Delivery;
  throw optionError("delivery", "tree, flood, rumor or mail", delivery);
}
