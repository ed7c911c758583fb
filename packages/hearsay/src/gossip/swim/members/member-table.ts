/**
 * The member table: all known members, in the orders in which they are needed.
 *
 *     by name, by peer     to find a member
 *     by state             to choose some at random: see `state-order.ts`
 *     probe order          shuffled round robin, so that each member is probed within 2n - 1 rounds
 *
 * This node is a member like the others, found and counted, but in neither order, because it does
 * not probe itself or gossip with itself.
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
  /** In the order in which they became known. */
  private rows: Member[] = [];
  /** Index: slot of the peer. */
  private readonly bySlot: (Member | undefined)[] = [];
  private readonly byState = new StateOrder();
  private probeOrder: Member[] = [];
  private probeNext = 0;
  /** Empty between inputs, so it is not saved. */
  #forgotten: readonly Member[] = NO_MEMBERS;
  /** Whether every member so far has had `OWN_VERSIONS`. */
  areAlike = true;
  /** The latest member's metadata. Members with equal metadata share the array. */
  #lastMeta = NO_META;

  constructor(config: MemberTableConfig, peers: Peers) {
    this.#config = config;
    this.#peers = peers;
  }

  /** Rows in the table: this node, and dead and left members that are not yet forgotten. */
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

  /** Alive members without this node. */
  get size(): number {
    return this.byState.alive;
  }

  get isFull(): boolean {
    return this.rows.length >= this.#config.maxMembers;
  }

  get(name: string): Member | undefined {
    // Looks the name up in the shared peer table: a map in each node would be most of a member's
    // memory.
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
   * Only alive members get gossip, because another node may have the address of a suspect or dead
   * one. With `gossipNodes` 0, all do: pings and acks are then their only way to learn of an
   * accusation.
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
    // Uses the peer table's string, so that rows share it.
    const home = this.#peers.addressOf(peer);
    const member = new Member(this.internClaim(aliveClaim, peer), peer, home, reason, now);
    invariant(this.get(member.name) === undefined, `member ${member.name} is in the table already`);
    this.rows.push(member);
    this.#enter(member);
    return member;
  }

  /** Adds an alive member; it will be probed at a random time of the present round. */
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
   * The claim, or an equal copy that shares its name, metadata and versions with other rows. This
   * saves memory, because each node stores one for each member.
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

  /** Gives the member another address. Returns its previous peer, which the caller must release. */
  move(member: Member, address: Address): PeerId {
    const previous = member.peer;
    this.#leave(previous);
    member.peer = this.#peers.intern(member.name, address);
    member.address = this.#peers.addressOf(member.peer);
    this.#enter(member);
    return previous;
  }

  /**
   * The next member to probe. After each pass, forgotten members are removed and the others
   * shuffled.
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

  /** Members forgotten since the last call. The caller must release their peers. */
  takeForgotten(): readonly Member[] {
    const forgotten = this.#forgotten;
    this.#forgotten = NO_MEMBERS;
    return forgotten;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return this.byState.sample(count, except, rng);
  }

  /** Up to `count` alive members for an indirect probe of `target`. */
  relays(target: Member, count: number, rng: Rng): Member[] {
    return this.byState.choose("alive", count, rng, (member) => member !== target);
  }

  /**
   * Up to `count` members to gossip with, also suspect and recently dead ones, which may refute.
   */
  gossipTargets(count: number, now: Instant, rng: Rng): Member[] {
    return this.byState.choose("dead", count, rng, (member) => {
      return member.state !== "dead" || !this.#isLongGone(member, now);
    });
  }

  randomAlive(rng: Rng): Member | undefined {
    return this.byState.choose("alive", 1, rng, () => true)[0];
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
