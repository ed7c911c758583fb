/**
 * The peers that a gossip node knows, and the evidence that they are gone. Publishing, maps and the
 * hand-overs query this part of `PeerFinder`, and report their failed dials to it.
 *
 * A peer is gone if it has closed gracefully, if its port refuses connections, or if another
 * process answers at its address. After any other failure, the peer may still be running. A
 * proxy can refuse connections too, so the node is alone only after a roll call (roll-call.ts).
 * @module
 */
import { OUTAGE_MS, RESPONSE_MS } from "../../core/kernel/index.ts";
import type {
  Address,
  Instant,
  PeerId,
  Peers,
  StreamFailure,
  TenantEffects,
} from "../../core/kernel/index.ts";
import { entryOf } from "../overlay/index.ts";
import type { RememberedPeer } from "../overlay/contacts.ts";
import type { PeerEntry } from "../overlay/index.ts";
import { notify } from "./context.ts";
import { canReturn, Departures } from "./departures.ts";
import { RollCall } from "./roll-call.ts";
import type { Absentee } from "./roll-call.ts";

/** The results of the seed search. */
export interface SeedFindings {
  /** Whether the node knows its cluster. */
  readonly isReady: boolean;
  /**
   * Whether no other listed node is running, so that this node waits for other nodes to join it.
   */
  readonly isFirst: boolean;
  /** Whether the seeds or discovery name this node. */
  readonly isListed?: boolean;
  /** Until this time, running nodes may not have found this node, if it is a restarted seed. */
  readonly awaitsCallUntil?: number;
  /** Whether a node may be running that the overlay does not know. */
  mayFindPeer(): boolean;
  /** The nodes whose exit the roll call must confirm. */
  absentees?(): readonly Absentee[];
}

interface KnownPeersOptions {
  readonly peers: Peers;
  readonly view: { readonly members: readonly PeerId[] };
  /** The peers that the overlay knows outside its view. */
  readonly remembered: () => readonly RememberedPeer[];
  /** When another node last probed this node. */
  readonly probedAt?: () => number;
  readonly findings: () => SeedFindings;
}

type Notifier = Pick<TenantEffects, "notify">;

/**
 * The maximum number of senders of inquiries that a gossip node notifies when it closes. Beyond the
 * limit, the oldest sender is forgotten.
 */
const MAX_REQUESTERS = 32;

/** The time that a running node gets to join a restarted seed that it has found. */
const CALLER_JOIN_MS = 5 * RESPONSE_MS;

export class KnownPeers {
  readonly departures: Departures = new Departures();
  readonly rollCall: RollCall = new RollCall();
  /** A counter that is incremented whenever an earlier seed search may have become outdated. */
  version = 0;
  recheckedAt: number = -Infinity;
  isClosing = false;
  readonly #options: KnownPeersOptions;
  /** The peers whose address refuses connections or belongs to another process. */
  readonly #exited = new Map<string, PeerEntry>();
  /** The nodes that have asked to join this node, ordered from the oldest to the newest request. */
  #requesters: readonly (PeerEntry & { readonly at: Instant })[] = [];
  /**
   * Nodes that asked to join after this time count as peers, because the overlay may not know them
   * yet.
   */
  #joiningSince = -Infinity;
  #hasHadPeer = false;
  /** The result of `hasPeer` that `PeerFinder` has last seen. */
  #isReviewedWithPeer = false;

  constructor(options: KnownPeersOptions) {
    this.#options = options;
  }

  get isReady(): boolean {
    return this.#options.findings().isReady;
  }

  get isFirst(): boolean {
    return this.#options.findings().isFirst;
  }

  get isListed(): boolean {
    return this.#options.findings().isListed === true;
  }

  /** Whether a running cluster may still find this node, so that no map counts as new yet. */
  awaitsCall(now: Instant): boolean {
    const { findings, probedAt } = this.#options;
    const until = findings().awaitsCallUntil ?? -Infinity;
    if (now < until) return true;
    // After a probe from another node, allow the round trips that its sender needs to join.
    return now < Math.min(until, probedAt?.() ?? -Infinity) + CALLER_JOIN_MS && !this.hasPeer();
  }

  /**
   * Whether the node has ever known a peer. Other senders of messages do not count, because a
   * hand-over never contacts them.
   */
  get hasHadPeer(): boolean {
    return (this.#hasHadPeer ||= this.all.length > 0);
  }

  get inView(): PeerEntry[] {
    const { view, peers } = this.#options;
    return view.members.map((peer) => entryOf(peer, peers));
  }

  /** The peers outside the view. */
  get remembered(): readonly RememberedPeer[] {
    return [
      ...this.#options.remembered(),
      ...this.#requesters.filter(({ at }) => at > this.#joiningSince),
    ];
  }

  get all(): PeerEntry[] {
    return [...this.inView, ...this.remembered];
  }

  /**
   * The peers and requesters that are not gone, possibly with duplicates. The nodes that joined
   * most recently come first, because a rollout closes the older nodes.
   */
  get running(): PeerEntry[] {
    const requesters = this.#requesters.toReversed();
    const joining = requesters.filter(({ at }) => at > this.#joiningSince);
    const all = [...joining, ...this.inView, ...requesters, ...this.#options.remembered()];
    return all.filter((peer) => !this.isGone(peer));
  }

  isGone(peer: PeerEntry): boolean {
    return (this.#exited.size > 0 && this.#exited.has(keyOf(peer))) || this.hasClosed(peer);
  }

  /**
   * Whether the peer has closed gracefully. The address of such a peer is often silent, so a dial
   * would only delay the caller.
   */
  hasClosed(peer: PeerEntry): boolean {
    return this.departures.closedAt(peer) !== undefined;
  }

  /** Whether the view has a peer that may be running. */
  hasPeer(): boolean {
    const { view, peers } = this.#options;
    this.#hasHadPeer ||= view.members.length > 0;
    return view.members.some((peer) => !this.isGone(entryOf(peer, peers)));
  }

  /**
   * Returns the result of `hasPeer` to `PeerFinder`, and records it so that `changed` is emitted
   * when the result changes.
   */
  review(): boolean {
    return (this.#isReviewedWithPeer = this.hasPeer());
  }

  /** Called after the overlay has handled an input, which may have changed its view. */
  onOverlayInput(effects: Notifier): void {
    if (this.hasPeer() !== this.#isReviewedWithPeer) notify({ effects }, { type: "changed" });
  }

  /** Whether this node had joined, and now only a remembered peer can be running. */
  hasLostSeeds(): boolean {
    const findings = this.#options.findings();
    return findings.isReady && !findings.isFirst && !this.hasPeer() && !findings.mayFindPeer();
  }

  /** Whether there is evidence that no other node is running. */
  isAlone(): boolean {
    const findings = this.#options.findings();
    if (this.hasPeer() || findings.mayFindPeer()) return false;
    if (this.rollCall.awaits(findings.absentees?.() ?? [])) return false;
    const areGone = this.remembered.every((peer) => this.isGone(peer));
    return areGone && (this.hasHadPeer || this.isFirst);
  }

  /**
   * Discards the evidence about peers that may have restarted, so that they are tried again,
   * because the application may exit next.
   */
  recheck(now: Instant): void {
    if (this.isClosing) return;
    for (const [key, { name }] of this.#exited) if (canReturn(name)) this.#exited.delete(key);
    this.recheckedAt = now;
    this.version++;
  }

  /** Marks the node as closing. The hand-overs of maps and messages share one `recheck`. */
  onClosing(now: Instant): void {
    this.recheck(now);
    this.isClosing = true;
  }

  /** Records a failed dial. Returns whether the failure proves that the peer is gone. */
  onDialFailed(peer: PeerEntry, reason: StreamFailure | "closed", effects: Notifier): boolean {
    // A dial ends as `malformed` if another node answers, and as `undecryptable` if that node has
    // another label.
    if (reason !== "refused" && reason !== "malformed" && reason !== "undecryptable") return false;
    if (this.#exited.has(keyOf(peer))) return true;
    this.#exited.set(keyOf(peer), peer);
    this.version++;
    notify({ effects }, { type: "changed" });
    return true;
  }

  onSignOfLife(peer: PeerEntry, now: Instant, processId?: number): void {
    this.#hasHadPeer ||= this.#options.view.members.length > 0;
    this.departures.onSignOfLife(peer.address, now, processId);
    this.rollCall.onSignOfLife(peer, peer.address, now);
    if (this.#exited.size > 0) this.#exited.delete(keyOf(peer));
  }

  /** A peer that answers the roll call is not gone, so the hand-overs dial it again. */
  onProbeReply(peer: PeerEntry, from: Address, now: Instant, effects: Notifier): void {
    if (!this.rollCall.onSignOfLife(peer, from, now)) return;
    this.#exited.delete(keyOf(peer));
    notify({ effects }, { type: "changed" });
  }

  /** Records that a node is about to join this node. */
  onAsked({ name, address }: PeerEntry, now: Instant): void {
    const others = this.#requesters.filter((one) => one.address !== address);
    this.#requesters = [...others, { name, address, at: now }].slice(-MAX_REQUESTERS);
  }

  /** Forgets the evidence that neither the overlay nor the seeds need. */
  trim(seeds: () => readonly Address[], now: Instant): void {
    this.#joiningSince = now - OUTAGE_MS;
    this.departures.trim(() => [...this.all.map(({ address }) => address), ...seeds()], now);
    if (this.#exited.size === 0) return;
    const known = new Set(this.all.map(keyOf));
    for (const key of this.#exited.keys()) if (!known.has(key)) this.#exited.delete(key);
  }
}

function keyOf({ name, address }: PeerEntry): string {
  return `${address} ${name}`;
}
