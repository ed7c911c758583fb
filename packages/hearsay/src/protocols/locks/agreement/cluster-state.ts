/**
 * What a node knows of the cluster, for all of its rings: the living members, those that have gone,
 * and each ring's coordinator.
 *
 * None of this removes a voter from a quorum, except an operator's `forceLeave`.
 * @module
 */
import {
  CONVERGENCE_MS,
  HAS_DIRECTORY,
  NO_PEER,
  OMITS_DIRECTORY,
} from "../../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, Peers } from "../../../core/kernel/index.ts";
import { MAX_DIRECT } from "../../../core/multicast/index.ts";
import { AGREEMENT_CHANNEL } from "./wire.ts";
import type { Notice, RingAnnouncement } from "./wire.ts";

/** The last announcement of a ring, which this node need not have open. */
export interface RingHint {
  readonly coordinator: string;
  readonly rule: string;
  /** While one of these is missing, the ring may go on where this node cannot see it. */
  readonly witnesses: readonly string[];
}

/** Where a hint stands among the others of its ring. The serial is infinite after the ring's end. */
type HintOrder = Pick<Notice, "lineage" | "term" | "coordinator" | "serial">;

interface Departure {
  readonly how: "failed" | "left" | "dismissed";
  readonly at: Instant;
}

/**
 * Members that have gone, and rings of others, that agreement remembers. Beyond it, the oldest is
 * forgotten.
 */
const MAX_REMEMBERED = 4096;
/** A member that is still alive this long after its `forceLeave` has refuted it. */
const REFUTATION_MS = 6 * CONVERGENCE_MS;

export class ClusterState {
  /**
   * The living members that run hearsay 0.1 or 0.2, sorted. The array is replaced, never changed.
   * @see docs/upgrading.md
   */
  oldMembers: readonly string[] = [];
  startedAt: Instant = 0 as Instant;
  /** When a member last joined. */
  grownAt: Instant = -Infinity as Instant;
  readonly #peers: Peers;
  /** All other members that the failure detector counts as alive. */
  readonly living: Map<string, PeerId> = new Map();
  /** Senders of messages, which membership may not list yet. */
  private readonly senders = new Map<string, PeerId>();
  private readonly departed = new Map<string, Departure>();
  /** Members that were dismissed while they still counted as living, and when. */
  private readonly dismissedAlive = new Map<string, Instant>();
  private readonly hints = new Map<string, RingHint>();
  private readonly orders = new Map<string, HintOrder>();
  /** Living members whose address refuses connections. */
  private readonly refusing = new Set<string>();

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  /** The living members that take part in agreement. */
  get participants(): string[] {
    return [...this.living.keys()].filter((name) => this.participates(name));
  }

  /** Whether it costs too much to send each member a message. */
  get isLarge(): boolean {
    return this.living.size > MAX_DIRECT;
  }

  /** Whether a member is alive, and runs hearsay 0.3 or later. */
  participates(name: string): boolean {
    const peer = this.living.get(name);
    return peer !== undefined && this.#peers.understands(peer, HAS_DIRECTORY);
  }

  peerOf(name: string): PeerId {
    const peer = this.living.get(name) ?? this.senders.get(name) ?? NO_PEER;
    return peer !== NO_PEER && this.#peers.has(peer) ? peer : NO_PEER;
  }

  /** For a peer whose row is freed already. */
  nameOf(peer: PeerId): string | undefined {
    return [...this.living, ...this.senders].find(([, one]) => one === peer)?.[0];
  }

  /**
   * Whether the failure detector counts it as dead or left. An unknown name is neither living nor
   * departed.
   */
  hasDeparted(name: string): boolean {
    return this.departed.has(name);
  }

  /** Departed, or its process has ended. */
  isGone(name: string): boolean {
    return this.departed.has(name) || this.refusing.has(name);
  }

  /** Whether it is known to act no more, on any side. */
  hasEnded(name: string): boolean {
    return (this.departed.get(name)?.how ?? "failed") !== "failed";
  }

  isDismissed(name: string): boolean {
    return this.departed.get(name)?.how === "dismissed";
  }

  /** Members that have failed since then, and may only be partitioned. */
  failedSince(since: number): string[] {
    const failed = [...this.departed].filter(([, { how, at }]) => how === "failed" && at >= since);
    return failed.map(([name]) => name);
  }

  hintOf(ring: string): RingHint | undefined {
    return this.hints.get(ring);
  }

  /** A coordinator's own announcements come in order. */
  onAnnouncement(coordinator: string, announcement: RingAnnouncement): void {
    const { ring, lineage, term, rule, witnesses, isOver } = announcement;
    if (isOver) this.forgetHint(ring);
    else remember(this.hints, ring, { coordinator, rule, witnesses });
    const order = { lineage, term, coordinator, serial: isOver ? Infinity : 0 };
    const isKnown = this.orders.get(ring)?.term === term && this.#isLate(ring, order);
    if (this.isLarge && !isKnown) remember(this.orders, ring, order);
  }

  /** Returns false if a later one has overtaken it. */
  takeNotice({ ring, rule, witnesses, ...order }: Notice): boolean {
    if (this.#isLate(ring, order)) return false;
    remember(this.hints, ring, { coordinator: order.coordinator, rule, witnesses });
    remember(this.orders, ring, order);
    return true;
  }

  forgetHint(ring: string): void {
    this.hints.delete(ring);
  }

  isWitness(name: string): boolean {
    return [...this.hints.values()].some(({ witnesses }) => witnesses.includes(name));
  }

  /** Returns whether a member has come or gone. */
  handle(signal: NodeSignal, name: string, now: Instant): boolean {
    const isOfLiving = this.living.get(name) === signal.peer;
    if (signal.type === "channelsLearnt") {
      if (isOfLiving) this.#checkVersion(name);
      return isOfLiving;
    }
    if (signal.type === "peerUp") {
      this.living.set(name, signal.peer);
      this.departed.delete(name);
      this.grownAt = now;
    } else if (signal.type === "peerDown" && isOfLiving && signal.reason !== "moved") {
      const isDismissed = now - (this.dismissedAlive.get(name) ?? -Infinity) < REFUTATION_MS;
      const how = signal.reason === "left" ? "left" : "failed";
      this.living.delete(name);
      remember(this.departed, name, { how: isDismissed ? "dismissed" : how, at: now });
    } else return false;
    this.dismissedAlive.delete(name);
    this.refusing.delete(name);
    this.#checkVersion(name);
    return true;
  }

  /** A message of agreement has come. */
  onMessageFrom(name: string, peer: PeerId): void {
    if (!this.living.has(name)) remember(this.senders, name, peer);
    this.refusing.delete(name);
  }

  refused(name: string): void {
    if (this.living.has(name)) this.refusing.add(name);
  }

  /**
   * An operator has removed the member, until it joins again. If it still counts as alive, this
   * takes effect at its death.
   */
  dismiss(name: string, now: Instant): void {
    if (this.living.has(name)) remember(this.dismissedAlive, name, now);
    else remember(this.departed, name, { how: "dismissed", at: now });
  }

  /**
   * Nodes of all versions advertise messaging, and those of 0.3 and later also the directory, unless
   * they were composed without one. Members of plain memberlist and Serf advertise nothing.
   */
  #checkVersion(name: string): void {
    const peer = this.living.get(name);
    const isHearsay = peer !== undefined && this.#peers.understands(peer, AGREEMENT_CHANNEL);
    const isOld =
      isHearsay && !this.participates(name) && !this.#peers.understands(peer, OMITS_DIRECTORY);
    if (isOld === this.oldMembers.includes(name)) return;
    const others = this.oldMembers.filter((other) => other !== name);
    this.oldMembers = isOld ? [...others, name].toSorted() : others;
  }

  /** Without a policy, two sides can have coordinators in the same term. */
  #isLate(ring: string, { lineage, term, coordinator, serial }: HintOrder): boolean {
    const known = this.orders.get(ring);
    if (known?.lineage !== lineage || term > known.term) return false;
    return term < known.term || (coordinator === known.coordinator && serial < known.serial);
  }
}

function remember<Value>(memory: Map<string, Value>, key: string, value: Value): void {
  memory.delete(key);
  memory.set(key, value);
  if (memory.size > MAX_REMEMBERED) memory.delete(memory.keys().next().value as string);
}
