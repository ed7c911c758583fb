/**
 * The paced links of a gossip node (`paced-link.ts`), and the rule for a node whose own line is slow.
 *
 * If all children in a tree fall behind together, they probably share this node's line. The node
 * then sends the tree's backlog to one child only, the _relay_. The other children get the relay's
 * announcements, and graft other links as they would after a failure.
 * @module
 */
import { NEVER, RESPONSE_MS, stateClass } from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import type { Neighbours } from "../broadcast/neighbours.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import { PacedLink } from "./paced-link.ts";
import type { Parcel } from "./parcel.ts";
import type { Trees } from "./trees.ts";
import type { PlumtreeMessage } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;

/** A link is behind when a payload has been waiting for this long. */
const BEHIND_MS = RESPONSE_MS;

export class Pacing {
  static {
    stateClass("PlumtreePacing", this);
  }

  private readonly maxQueuedBytes: number;
  private readonly trees: Trees;
  private readonly neighbours: Neighbours;
  private readonly links = new Map<PeerId, PacedLink>();
  private readonly relays = new Map<string, PacedLink>();
  private readonly prunes = new Map<PeerId, { readonly tree: string; readonly at: Instant }>();

  constructor(maxQueuedBytes: number, trees: Trees, neighbours: Neighbours) {
    this.maxQueuedBytes = maxQueuedBytes;
    this.trees = trees;
    this.neighbours = neighbours;
  }

  /** Starts to pace the link of a peer that answers checkpoints. */
  add(peer: PeerId): void {
    if (!this.links.has(peer)) this.links.set(peer, new PacedLink(peer));
  }

  linkTo(peer: PeerId): PacedLink | undefined {
    return this.links.get(peer);
  }

  /** Drops the backlog of a link that has ended. The peer fetches the payloads later. */
  forget(peer: PeerId): void {
    this.links.delete(peer);
    this.prunes.delete(peer);
    for (const [tree, link] of this.relays) if (link.peer === peer) this.relays.delete(tree);
  }

  /** The only neighbour that currently gets the payloads of this tree, if there is such a limit. */
  relayOf(tree: string, now: Instant): PeerId | undefined {
    const relay = this.relays.get(tree);
    if (relay === undefined) return undefined;
    if (!relay.isIdle && !relay.isSilent(now)) return relay.peer;
    this.relays.delete(tree);
    return undefined;
  }

  /** Whether a publication is on its way to the peer, directly or through a relay. */
  isOnItsWay(id: PublicationId, peer: PeerId, now: Instant): boolean {
    if (this.links.get(peer)?.carries(id, now) === true) return true;
    for (const link of this.relays.values())
      if (!link.isSilent(now) && link.carries(id, now)) return true;
    return false;
  }

  /**
   * Whether a publisher should wait. A slow neighbour must not hold up the other neighbours, so the
   * wait for it is short, unless all links are congested.
   */
  isWaitedFor(now: Instant): boolean {
    let congested = 0;
    for (const { congestedSince } of this.links.values()) {
      if (congestedSince === NEVER) continue;
      if (now - congestedSince < BEHIND_MS) return true;
      congested++;
    }
    return congested > 0 && congested === this.links.size;
  }

  send(peer: PeerId, parcel: Parcel, now: Instant, effects: Effects): void {
    const link = this.links.get(peer);
    if (link === undefined) effects.sendLinked(peer, parcel.message);
    else if (link.queuedBytes < this.maxQueuedBytes) link.send(parcel, now, effects);
    else effects.drop("linkBacklogFull");
  }

  /** Removes and returns the payloads of a tree that are queued for a peer. */
  withdraw(peer: PeerId, tree: string, now: Instant, effects: Effects): readonly Parcel[] {
    if (this.relays.get(tree)?.peer === peer) this.relays.delete(tree);
    return this.links.get(peer)?.withdraw(tree, now, effects) ?? [];
  }

  /**
   * Whether a prune may be sent. One prune in a second is enough: a prune for each duplicate in
   * flight would fill a slow line, and would withdraw the answers to later grafts.
   */
  admitsPrune(peer: PeerId, tree: string, now: Instant): boolean {
    const last = this.prunes.get(peer);
    if (last?.tree === tree && now - last.at < RESPONSE_MS) return false;
    if (this.links.has(peer)) this.prunes.set(peer, { tree, at: now });
    return true;
  }

  onAck(peer: PeerId, ticket: number, now: Instant, effects: Effects): void {
    const link = this.links.get(peer);
    if (link === undefined) return effects.drop("lateReply");
    const wasCongested = link.congestedSince !== NEVER;
    this.relayIfLineIsFull(peer, now, effects);
    link.onAck(ticket, now, effects);
    if (wasCongested && link.congestedSince === NEVER) effects.notify({ type: "linksDrained" });
  }

  onTimeout(now: Instant, effects: Effects): void {
    for (const link of this.links.values()) link.onTimeout(now, effects);
  }

  /** Called on a message from the peer, so that a relay is always a node that is running. */
  relayIfLineIsFull(peer: PeerId, now: Instant, effects: Effects): void {
    const isBehind = (one: PeerId): boolean => (this.links.get(one)?.lagMs(now) ?? 0) >= BEHIND_MS;
    const link = this.links.get(peer);
    const tree = link?.oldest?.tree;
    if (link === undefined || tree === undefined || !isBehind(peer)) return;
    if (this.relayOf(tree, now) !== undefined || !this.childrenOf(tree).every(isBehind)) return;
    const others = [...this.links.values()].filter((one) => one !== link);
    if (!others.some((one) => isBehind(one.peer))) return;
    this.relays.set(tree, link);
    for (const parcel of others.flatMap((one) => one.withdraw(tree, now, effects))) {
      if (!link.carries(parcel.message, now)) link.send(parcel, now, effects);
    }
  }

  private childrenOf(name: string): PeerId[] {
    const tree = this.trees.get(name);
    return this.neighbours.members.filter((one) => one !== tree.parent && !tree.isLazy(one));
  }
}
