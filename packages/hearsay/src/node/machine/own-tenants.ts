/**
 * The application's protocols on a node with a member list: their context, and their place beside
 * the node's protocols. Everything that they can read here is state of the node's machine, so a
 * recording replays it.
 * @module
 */
import { admitGuests, borrowedLetter, ForwardedPeers } from "../../core/composition/index.ts";
import { channelBit, HearsayError, NO_CHANNELS, protocolOf } from "../../core/kernel/index.ts";
import type { Channel, ChannelSet, PeerId } from "../../core/kernel/index.ts";
import type { Peers, RegisteredProtocol, Tenant } from "../../core/kernel/index.ts";
import { InterceptedEffects } from "../../gossip/broadcast/intercepted-effects.ts";
import { HyParView } from "../../gossip/hyparview/index.ts";
import { movedChannelsIn } from "../../gossip/swim/index.ts";
import type { Membership } from "../../gossip/swim/index.ts";
import { makeTenants, tenantNamed } from "../../runtime/options/own-tenants.ts";
import type { TenantContext } from "../../runtime/options/tenant-context.ts";
import { decodeMetadata } from "../options/metadata.ts";
import type { MetadataCodec } from "../options/metadata.ts";

/** The options that are code, and that a blueprint therefore lacks. */
export interface ProgramParts {
  tenants(this: void, context: TenantContext): readonly Tenant[];
  readonly metadataCodec: MetadataCodec<unknown>;
}

export class OwnTenants {
  /** The letters that the application's protocols share with the node's. */
  moved: ChannelSet = NO_CHANNELS;
  readonly #program: ProgramParts;
  readonly #peers: Peers;
  readonly #membership: () => Membership;
  /** Each stored metadata is parsed once, because every choice of a peer asks for its letters. */
  readonly #movedIn = new WeakMap<Uint8Array, ChannelSet>();
  #own: readonly Tenant[] = [];
  #guests: readonly Tenant[] = [];

  constructor(program: ProgramParts, peers: Peers, membership: () => Membership) {
    this.#program = program;
    this.#peers = peers;
    this.#membership = membership;
  }

  /** Problems that do not prevent the node from running. */
  get warnings(): HearsayError[] {
    return this.#own.flatMap((tenant) => borrowedLetter(tenant) ?? []);
  }

  /**
   * Creates the protocols, and returns them as tenants for a machine that also runs `hosts`.
   * @throws HearsayError `ERR_OPTION`, `ERR_TENANT`
   */
  make(
    node: Omit<TenantContext, "tagsOf" | "metadataOf">,
    hosts: readonly Tenant[],
  ): readonly Tenant[] {
    const { name, address, sampler } = node;
    const peers = new GuestPeers(this.#peers, (peer) => this.#channelsAt(peer));
    const tagsOf: TenantContext["tagsOf"] = (member) =>
      this.#membership().member(this.#nameOf(member))?.tags;
    const metadataOf: TenantContext["metadataOf"] = (member) => {
      const tags = tagsOf(member);
      return tags && decodeMetadata(this.#program.metadataCodec, tags);
    };
    const own = makeTenants(this.#program.tenants, { ...node, peers, tagsOf, metadataOf });
    const overlay = lacksOverlay(own)
      ? [new SuppliedOverlay({ self: { name, address }, peers, sampler })]
      : [];
    const guests = admitGuests([...own, ...overlay], hosts, (peer) => this.#movedAt(peer));
    this.#own = own;
    this.#guests = guests.tenants;
    this.moved = guests.moved;
    return guests.tenants;
  }

  /** @throws HearsayError `ERR_OPTION` */
  named(name: string): Tenant {
    return tenantNamed(this.#own, name);
  }

  /** The name under which the machine knows a protocol. @throws HearsayError `ERR_OPTION` */
  machineNameOf(name: string): string {
    return (this.#guests[this.#own.indexOf(this.named(name))] as Tenant).name;
  }

  /**
   * Returns an error if a member runs one of these protocols under a moved letter, and this node
   * does not. The two then cannot hear each other.
   */
  mismatchWith(member: string): HearsayError | undefined {
    if (this.#own.length === 0) return undefined;
    const apart = this.#movedAt(member) & ~this.moved;
    const tenant = this.#own.find(({ wire }) => wire.channel && apart & channelBit(wire.channel));
    if (tenant === undefined) return undefined;
    const message = `tenant "${tenant.name}" cannot reach the member "${member}": that member also runs the built-in feature with the letter "${tenant.wire.channel}", and this node does not. Give all nodes the same options maps, topics, state, aggregates, requests and detection`;
    return new HearsayError("ERR_TENANT", message, { option: "tenants", received: tenant.name });
  }

  #nameOf(member: PeerId | string): string {
    if (typeof member === "string") return member;
    return this.#peers.has(member) ? this.#peers.nameOf(member) : "";
  }

  #movedAt(member: PeerId | string): ChannelSet {
    const meta = this.#membership().metaOf(this.#nameOf(member));
    if (meta === undefined) return NO_CHANNELS;
    let moved = this.#movedIn.get(meta);
    if (moved === undefined) this.#movedIn.set(meta, (moved = movedChannelsIn(meta)));
    return moved;
  }

  /** A letter counts only if both nodes have moved it, or neither has. */
  #channelsAt(peer: PeerId): ChannelSet {
    return (this.#peers.channelsOf(peer) & ~(this.moved ^ this.#movedAt(peer))) as ChannelSet;
  }
}

/**
 * The peer table as the application's protocols see it. What a peer runs is known from the node's
 * member list, so they cannot change it.
 */
class GuestPeers extends ForwardedPeers {
  readonly #channelsAt: (peer: PeerId) => ChannelSet;

  constructor(table: Peers, channelsAt: (peer: PeerId) => ChannelSet) {
    super(table);
    this.#channelsAt = channelsAt;
  }

  override channelsOf(peer: PeerId): ChannelSet {
    return this.#channelsAt(peer);
  }

  override understands(peer: PeerId, channel: Channel): boolean {
    return (this.#channelsAt(peer) & channelBit(channel)) !== 0;
  }

  override setChannels(): void {}

  override setRelease(): void {}

  override setChecksums(): void {}
}

/** An overlay that the application has not asked for, and whose events it does not expect. */
class SuppliedOverlay extends HyParView {
  readonly #effects = new InterceptedEffects(() => {});

  override handle(...[input, now, rng, effects]: Parameters<HyParView["handle"]>): void {
    super.handle(input, now, rng, this.#effects.to(effects));
  }
}

/** Whether a protocol sends to neighbours, and none provides them. Wrappers keep the letter. */
function lacksOverlay(own: readonly Tenant[]): boolean {
  const has = (...protocols: RegisteredProtocol[]): boolean =>
    own.some(({ wire }) =>
      protocols.some((one) => wire.channel && protocolOf(wire.channel) === one),
    );
  return has("flood", "plumtree") && !has("hyparview", "randomLinks");
}
