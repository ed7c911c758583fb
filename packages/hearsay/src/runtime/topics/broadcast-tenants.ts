/**
 * The protocols that carry messages to all nodes (`tree` only beside nodes of 9fb040c): an overlay with a tree on its links, and others that need no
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
import { NO_PEER, registeredChannel } from "../../kernel/index.ts";
import type { PeerId, PeerSampler, Rng, Tenant } from "../../kernel/index.ts";
import { HYPARVIEW, HyParView, RandomLinks, Speakers } from "../../overlay/index.ts";
import type { TenantContext } from "../lifecycle/tenant-context.ts";
import type { Delivery, DeliveryConfigs } from "./delivery-options.ts";

/** A link of an overlay, as an application sees it. */
export interface NeighbourView {
  readonly name: string;
  readonly address: string;
  /** Whether payloads travel to it, or announcements. */
  readonly push: "eager" | "lazy";
  /**
   * Bytes that were sent to it and are still in this process: many if the neighbour is paused or
   * slow.
   */
  readonly backlogBytes: number;
}

/** The links of a node that carry topics. */
export interface OverlayView {
  readonly overlay: string;
  readonly neighbours: readonly NeighbourView[];
  /** HyParView's passive view: known members without a link. Empty for `randomLinks`. */
  readonly passive: readonly { readonly name: string; readonly address: string }[];
}

/**
 * What a packet spends on a publication beside its payload, at most: names, a topic, numbers. A
 * node's name and a topic take up to 128 each.
 */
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

/** The tenants that carry topics. */
export class BroadcastTenants {
  readonly plumtree: Plumtree;
  readonly #overlay: RandomLinks | HyParView;
  readonly #carriers: Readonly<Record<Delivery, Tenant>>;
  readonly #bytes: CarrierBytes;
  readonly #peers: TenantContext["peers"];
  readonly #neighbours: PeerSampler;
  readonly #repaired: { readonly isGreeted: boolean };
  /** Live members that carry topics. */
  readonly #capableMembers: Speakers;

  constructor(configs: DeliveryConfigs, context: TenantContext, bytes: CarrierBytes) {
    const { overlay } = configs;
    const { name, address, epoch, peers, sampler } = context;
    const self = { name, address };
    const links =
      overlay === HYPARVIEW
        ? new HyParView({ self, peers, sampler, config: configs.hyparview })
        : new RandomLinks({ peers, sampler, config: configs.randomLinks });
    const neighbours = links instanceof HyParView ? links.active : links.neighbours;
    this.#peers = peers;
    this.#overlay = links;
    this.#neighbours = neighbours;
    this.#capableMembers = new Speakers(registeredChannel(overlay), peers, sampler);
    this.#bytes = bytes;
    this.plumtree = new Plumtree({
      name,
      epoch,
      overlay,
      config: configs.plumtree,
      peers,
      kept: (id) => repaired.log.get(id),
    });
    const repair = { ...configs.repair, sampler: neighbours, overlay };
    const repaired = new Repaired(this.plumtree, repair);
    this.#repaired = repaired;
    this.#carriers = {
      tree: new Ordered(repaired, { ...configs.ordered, topics: "named" }),
      flood: new Flood({ name, epoch, overlay }),
      rumor: new RumorMongering({
        name,
        epoch,
        sampler: new Speakers(RUMOR_CHANNEL, peers, sampler),
        config: configs.rumor,
      }),
      mail: new DirectMail({
        name,
        epoch,
        sampler: new Speakers(MAIL_CHANNEL, peers, sampler),
        config: configs.mail,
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

  /** The tenant for a kind of delivery. */
  carrier(delivery: Delivery): DeliveryCarrier {
    const isLinked = delivery === "tree" || delivery === "flood";
    const packet = this.#bytes.datagram - PACKET_MARGIN_BYTES;
    return {
      name: this.#carriers[delivery].name,
      maxPayloadBytes: isLinked ? this.#bytes.linked : packet,
      isReady: (rng) => !isLinked || this.hasLink || !this.#hasCapableMember(rng),
    };
  }

  /** Whether there is a link to another node, and that node has sent what it has. */
  get hasLink(): boolean {
    return this.#neighbours.size > 0 && this.#repaired.isGreeted;
  }

  /** Whether any other live member could be linked to. */
  #hasCapableMember(rng: Rng): boolean {
    return this.#capableMembers.sample(1, NO_PEER, rng).length > 0;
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
