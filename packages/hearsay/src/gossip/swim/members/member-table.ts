/**
 * The member table holds all known members, indexed in the ways in which they are needed:
 *
 *     by name, by peer     to look up a member
 *     by state             to choose members at random: see `state-order.ts`
 *     probe order          shuffled round robin, so that each member is probed within 2n - 1 rounds
 *
 * This node is looked up and counted like any other member. It is in neither the state order nor
 * the probe order, because it does not probe itself or gossip with itself.
 * @see SWIM §4.3, docs/protocols/swim.md
 * @module
 */
import {
  addressPort,
  includesChannels,
  invariant,
  NO_CHANNELS,
  NO_PEER,
  shuffle,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  Audience,
  ChannelSet,
  Instant,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
} from "../../../core/kernel/index.ts";
import { ADDRESSED, nameHash } from "../addressee.ts";
import type { Addressee } from "../addressee.ts";
import type { MembershipConfig } from "../config.ts";
import type { Reason } from "../reasons.ts";
import { equalBytes, OWN_VERSIONS, sharedVersions } from "../versions.ts";
import type { Alive } from "../wire.ts";
import { Member, NO_META, StoredClaim } from "./member.ts";
import type { MemberState } from "./member.ts";
import { StateOrder } from "./state-order.ts";

export type MemberTableConfig = Pick<
  MembershipConfig,
  "maxMembers" | "gossipToTheDeadMs" | "gossipNodes"
>;

export class MemberTable implements Audience, PeerSampler {
  readonly #config: MemberTableConfig;
  readonly #peers: Peers;
  /** The members, in the order in which they became known. */
  private rows: Member[] = [];
  /** The members, indexed by the slot of their peer id. */
  private readonly bySlot: (Member | undefined)[] = [];
  private readonly byState = new StateOrder();
  private probeOrder: Member[] = [];
  private probeNext = 0;
  /**
   * The members that `takeForgotten` will return. The list is empty between inputs, so it is not
   * saved.
   */
  #forgotten: readonly Member[] = NO_MEMBERS;
  /** Whether every member so far has had `OWN_VERSIONS`. */
  areAlike = true;
  /**
   * The metadata of the most recently stored claim. The next claim shares this array if its
   * metadata is equal.
   */
  #lastMeta = NO_META;

  constructor(config: MemberTableConfig, peers: Peers) {
    this.#config = config;
    this.#peers = peers;
  }

  /**
   * The number of rows in the table, including this node and the dead and left members that are not
   * yet forgotten.
   */
  get known(): number {
    return this.rows.length;
  }

  /**
   * The number of alive and suspect members, including this node: the n of every formula. Dead and
   * left members neither confirm suspicions nor gossip, so a cluster that has shrunk behaves like a
   * small cluster.
   */
  get liveCount(): number {
    return this.byState.liveCount + 1;
  }

  /** The number of alive members, excluding this node. */
  get size(): number {
    return this.byState.alive;
  }

  get isFull(): boolean {
    return this.rows.length >= this.#config.maxMembers;
  }

  get(name: string): Member | undefined {
    // Look the name up in the shared peer table, because a map in each node would take most of the
    // memory per member.
    const peers = this.#peers;
    for (let peer = peers.firstNamed(name); peer !== NO_PEER; peer = peers.nextNamed(peer)) {
      const member = this.byPeer(peer);
      if (member !== undefined) return member;
    }
    return undefined;
  }

  byPeer(peer: PeerId): Member | undefined {
    if (peer === NO_PEER) return undefined;
    const member = this.bySlot[this.#peers.slotOf(peer)];
    return member?.peer === peer ? member : undefined;
  }

  hasReaders(channels: ChannelSet): boolean {
    if (channels === NO_CHANNELS) return this.byState.liveCount > 0;
    return this.byState.hasLive(({ peer }) => {
      return includesChannels(this.#peers.channelsOf(peer), channels);
    });
  }

  /**
   * Returns whether gossip may be sent to the peer. Only alive members get gossip, because another
   * node may have taken over the address of a suspect or dead member. If `gossipNodes` is 0, all
   * members get gossip, because pings and acks are then their only way to learn of an accusation.
   */
  hears(peer: PeerId): boolean {
    const member = this.byPeer(peer);
    if (member === undefined) return false;
    return member.state === "alive" || this.#config.gossipNodes === 0;
  }

  addressee(peer: PeerId): Addressee | undefined {
    if (!this.#peers.understands(peer, ADDRESSED)) return undefined;
    return { type: "addressee", to: nameHash(this.#peers.nameOf(peer)) };
  }

  /** The member at this address, if one is known. */
  at(address: Address): Member | undefined {
    return this.byPeer(this.#peers.at(address));
  }

  /** All members, in the order in which they became known. */
  all(): readonly Member[] {
    return this.rows;
  }

  /** Adds this node. */
  addSelf(aliveClaim: Alive, address: Address, reason: Reason, now: Instant): Member {
    const peer = this.#peers.intern(aliveClaim.node, address);
    // Use the peer table's copy of the address string, so that rows share it.
    const home = this.#peers.addressOf(peer);
    const member = new Member(this.internClaim(aliveClaim, peer), peer, home, reason, now);
    invariant(this.get(member.name) === undefined, `member ${member.name} is in the table already`);
    this.rows.push(member);
    this.#enter(member);
    return member;
  }

  /** Adds an alive member at a random position of the probe order. */
  add(aliveClaim: Alive, address: Address, reason: Reason, now: Instant, rng: Rng): Member {
    const member = this.addSelf(aliveClaim, address, reason, now);
    this.byState.add(member);
    const place = rng.below(this.probeOrder.length + 1);
    const displaced = this.probeOrder[place] ?? member;
    this.probeOrder.push(displaced);
    this.probeOrder[place] = member;
    return member;
  }

  setState(member: Member, state: MemberState, reason: Reason, now: Instant): void {
    if (member.index >= 0) this.byState.move(member, state);
    member.state = state;
    member.reason = reason;
    member.stateChangedAt = now;
  }

  /**
   * Returns the claim, or an equal copy that shares its name, metadata and versions with other
   * rows. This saves memory, because each node stores one claim per member.
   */
  internClaim(claim: Alive, peer: PeerId): StoredClaim {
    const versions = sharedVersions(claim.versions);
    this.areAlike &&= versions === OWN_VERSIONS;
    // In a simulator that passes messages as objects, all nodes share one claim.
    if (claim instanceof StoredClaim) return claim;
    const { incarnation, addr, meta = NO_META } = claim;
    if (!equalBytes(meta, this.#lastMeta)) this.#lastMeta = meta.length === 0 ? NO_META : meta;
    const node = this.#peers.nameOf(peer);
    const port = addressPort(this.#peers.addressOf(peer));
    return new StoredClaim({ incarnation, node, addr, port, meta: this.#lastMeta, versions });
  }

  /** Changes the member's address. Returns its previous peer id, which the caller must release. */
  move(member: Member, address: Address): PeerId {
    const previous = member.peer;
    this.#leave(previous);
    member.peer = this.#peers.intern(member.name, address);
    member.address = this.#peers.addressOf(member.peer);
    this.#enter(member);
    return previous;
  }

  /**
   * Returns the next member to probe. After each pass through the probe order, long-gone members
   * are forgotten and the rest are shuffled.
   */
  nextTarget(now: Instant, rng: Rng): Member | undefined {
    for (let wraps = 0; wraps < 2;) {
      const member = this.probeOrder[this.probeNext++];
      if (member === undefined) {
        this.#forgetLongGone(now);
        shuffle(this.probeOrder, rng);
        this.probeNext = 0;
        wraps++;
      } else if (member.state === "alive" || member.state === "suspect") return member;
    }
    return undefined;
  }

  /** Whether `takeForgotten` would return any members. */
  get hasForgotten(): boolean {
    return this.#forgotten !== NO_MEMBERS;
  }

  /**
   * Returns the members that were forgotten since the last call. The caller must release their peer
   * ids.
   */
  takeForgotten(): readonly Member[] {
    const forgotten = this.#forgotten;
    this.#forgotten = NO_MEMBERS;
    return forgotten;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return this.byState.sample(count, except, rng);
  }

  /** Chooses up to `count` alive members for an indirect probe of `target`. */
  relays(target: Member, count: number, rng: Rng): Member[] {
    return this.choose(count, rng, (member) => member !== target);
  }

  /** Chooses up to `count` alive members that pass the filter. */
  choose(count: number, rng: Rng, passes: (member: Member) => boolean): Member[] {
    return this.byState.choose("alive", count, rng, passes);
  }

  /**
   * Chooses up to `count` members to gossip with. Suspect and recently dead members are included,
   * so that they can refute.
   */
  gossipTargets(count: number, now: Instant, rng: Rng): Member[] {
    return this.byState.choose("dead", count, rng, (member) => {
      return member.state !== "dead" || !this.#isLongGone(member, now);
    });
  }

  randomAlive(rng: Rng): Member | undefined {
    return this.choose(1, rng, () => true)[0];
  }

  #enter(member: Member): void {
    this.bySlot[this.#peers.slotOf(member.peer)] = member;
  }

  #leave(peer: PeerId): void {
    this.bySlot[this.#peers.slotOf(peer)] = undefined;
  }

  #isLongGone(member: Member, now: Instant): boolean {
    return now - member.stateChangedAt > this.#config.gossipToTheDeadMs;
  }

  #forgetLongGone(now: Instant): void {
    const gone = this.byState.gone().filter((member) => this.#isLongGone(member, now));
    if (gone.length === 0) return;
    for (const member of gone) {
      this.byState.remove(member);
      this.#leave(member.peer);
    }
    this.#forgotten = [...this.#forgotten, ...gone];
    const forgotten = new Set(gone);
    this.rows = this.rows.filter((member) => !forgotten.has(member));
    this.probeOrder = this.probeOrder.filter((member) => member.index >= 0);
  }
}

const NO_MEMBERS: readonly Member[] = [];
