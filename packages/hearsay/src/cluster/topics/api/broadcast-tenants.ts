/**
 * The protocols that carry a topic's messages to all nodes. The default delivery, `tree`, uses none
 * of them: see `cluster/topics/protocol/`.
 *
 *     delivery   protocol         sent over                   reaches
 *     flood      Flood            links of the overlay        all nodes that are connected now
 *     rumor      RumorMongering   datagrams                   nearly all nodes
 *     mail       DirectMail       datagrams from the origin   all members that the origin can reach
 *
 *     overlay       links
 *     randomLinks   chosen from the whole membership (for a few hundred nodes)
 *     hyparview     partial views that maintain themselves (for thousands of nodes)
 *
 * Messages are sent only to peers that support their protocol.
 * @module
 */
import { DirectMail, MAIL_CHANNEL } from "../../../gossip/direct-mail/index.ts";
import { Flood } from "../../../gossip/flood/index.ts";
import { maxLinkedPayload } from "../../../gossip/broadcast/index.ts";
import { PlumtreeSink } from "../../../gossip/plumtree/index.ts";
import { RUMOR_CHANNEL, RumorMongering } from "../../../gossip/rumor-mongering/index.ts";
import { NO_PEER, registeredChannel } from "../../../core/kernel/index.ts";
import type {
  Channel,
  DirectoryView,
  Instant,
  PeerId,
  Peers,
  Rng,
  Tenant,
} from "../../../core/kernel/index.ts";
import { entryOf, OnDemandOverlay, Speakers } from "../../../gossip/overlay/index.ts";
import { HYPARVIEW, HyParView } from "../../../gossip/hyparview/index.ts";
import { RandomLinks } from "../../../gossip/random-links/index.ts";
import type { TenantContext } from "../../../runtime/options/tenant-context.ts";
import type { DeliveryConfigs } from "./delivery-options.ts";
import type { Delivery } from "../../../gossip/topic/api/topic-options.ts";

/** A link to a neighbour in the overlay network. */
export interface NeighbourView {
  readonly name: string;
  readonly address: string;
  /** Always `eager`, because a flood sends the payload over every link. */
  readonly push: "eager" | "lazy";
  /**
   * The number of bytes that are queued in this process for the neighbour. The number grows if the
   * neighbour is paused or slow.
   */
  readonly backlogBytes: number;
}

/** A node's links in the overlay network, which carries topics with `delivery: "flood"`. */
export interface OverlayView {
  readonly overlay: string;
  readonly neighbours: readonly NeighbourView[];
  /**
   * HyParView's passive view: the known members to which this node has no link. It is empty with
   * `randomLinks`.
   */
  readonly passive: readonly { readonly name: string; readonly address: string }[];
}

/**
 * The most bytes that a packet needs for a publication in addition to its payload: names, the topic
 * and numbers. A node name and a topic take up to 128 bytes each.
 */
const PACKET_MARGIN_BYTES = 320;

export class BroadcastTenants {
  readonly overlay: OnDemandOverlay;
  readonly all: readonly Tenant[];
  readonly #links: RandomLinks | HyParView;
  readonly #rumors: RumorMongering;
  readonly #rumorReaders: Speakers;
  readonly #peers: Peers;
  readonly #overlayMembers: Speakers;
  readonly #frameBytes: number;
  readonly #datagramBytes: number;

  constructor(
    configs: DeliveryConfigs,
    {
      name,
      address,
      epoch,
      peers,
      sampler,
      datagramBytes,
    }: Omit<TenantContext, "tagsOf" | "metadataOf">,
    directory: DirectoryView,
    frameBytes: number,
  ) {
    const { overlay, hyparview, randomLinks, rumor, mail } = configs;
    const readers = (channel: Channel): Speakers => new Speakers(channel, peers, sampler);
    this.#links =
      overlay === HYPARVIEW
        ? new HyParView({
            self: { name, address },
            peers,
            sampler,
            config: hyparview,
            awake: false,
          })
        : new RandomLinks({ peers, sampler, config: randomLinks });
    this.#peers = peers;
    this.#overlayMembers = readers(registeredChannel(overlay));
    this.#frameBytes = frameBytes;
    this.#datagramBytes = datagramBytes;
    this.overlay = new OnDemandOverlay(this.#links, directory);
    this.#rumorReaders = readers(RUMOR_CHANNEL);
    this.#rumors = new RumorMongering({ name, epoch, sampler: this.#rumorReaders, config: rumor });
    this.all = [
      this.overlay,
      new PlumtreeSink(),
      new Flood({ name, epoch, overlay, frameBytes }),
      this.#rumors,
      new DirectMail({ name, epoch, sampler: readers(MAIL_CHANNEL), config: mail }),
    ];
  }

  /**
   * Whether this node has an overlay link, and the other members have had time to open their links.
   */
  get canFlood(): boolean {
    return this.overlay.hasStarted && this.#neighbours.length > 0;
  }

  /**
   * Returns the time at which this node sends its next unsent rumors. Returns `undefined` if each
   * of its rumors has been sent once, or if no member supports rumors.
   */
  rumorsLeaveAt(rng: Rng): Instant | undefined {
    const isDue = this.#rumors.hasUnsent && this.#rumorReaders.sample(1, NO_PEER, rng).length > 0;
    return isDue ? this.#rumors.deadline : undefined;
  }

  /** Whether any other live member runs the overlay. */
  hasOverlayMember(rng: Rng): boolean {
    return this.#overlayMembers.sample(1, NO_PEER, rng).length > 0;
  }

  maxPayloadBytes(delivery: Delivery): number {
    return delivery === "tree" || delivery === "flood"
      ? maxLinkedPayload(this.#frameBytes)
      : this.#datagramBytes - PACKET_MARGIN_BYTES;
  }

  /** @param backlogOf returns the number of bytes that are queued on the link to a peer */
  view(backlogOf: (peer: PeerId) => number): OverlayView {
    const links = this.#links;
    const neighbours = this.#neighbours.map((peer): NeighbourView => {
      const { name, address } = entryOf(peer, this.#peers);
      return { name, address, push: "eager", backlogBytes: backlogOf(peer) };
    });
    const passivePeers = links instanceof HyParView ? links.passive.members : [];
    const passive = passivePeers.map((peer) => entryOf(peer, this.#peers));
    return { overlay: links.name, neighbours, passive };
  }

  get #neighbours(): readonly PeerId[] {
    return (this.#links instanceof HyParView ? this.#links.active : this.#links.neighbours).members;
  }
}
