/**
 * The peers that a gossip node knows, and the evidence that they are gone. Publishing, maps and the
 * hand-overs put their questions to this part of `PeerFinder`, and report their failed dials to it.
 *
 * A peer is gone if it has closed gracefully, if its port refuses connections, or if another run
 * answers at its address. After any other failure, the peer may be running.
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

/** What the search of the seeds has found. */
export interface SeedFindings {
  /** Whether the node knows its cluster. */
  readonly isReady: boolean;
  /** Whether no other listed node runs, so that this node waits to be joined. */
  readonly isFirst: boolean;
  /** Whether a node may be running that the overlay does not know. */
  mayFindPeer(now: Instant): boolean;
}

interface KnownPeersOptions {
  readonly peers: Peers;
  readonly view: { readonly members: readonly PeerId[] };
  /** The peers that the overlay knows outside its view. */
  readonly remembered: () => readonly RememberedPeer[];
  readonly findings: () => SeedFindings;
}

type Notifier = Pick<TenantEffects, "notify">;

/** The time in which a node of 0.6, whose inquiry has no name, becomes a neighbour. */
const JOIN_MS = 2 * RESPONSE_MS;
/** Senders of inquiries that a gossip node tells when it closes. Beyond the limit, the oldest is forgotten. */
const MAX_ASKERS = 32;

export class KnownPeers {
  readonly departures: Departures = new Departures();
  /** Changes whenever an earlier search of the seeds may be outdated. */
  version = 0;
  recheckedAt: number = -Infinity;
  isClosing = false;
  readonly #options: KnownPeersOptions;
  /** The peers whose address refuses connections or has another run. */
  readonly #exited = new Map<string, PeerEntry>();
  /** The oldest first. */
  #askers: readonly (PeerEntry & { readonly at: Instant })[] = [];
  /** The askers after this time count as peers, because the overlay may not know them yet. */
  #joiningSince = -Infinity;
  #joinExpectedUntil = -Infinity;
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

  /** Whether the node has known a peer. Other senders do not count, because no hand-over asks them. */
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
      ...this.#askers.filter(({ at }) => at > this.#joiningSince),
    ];
  }

  get all(): PeerEntry[] {
    return [...this.inView, ...this.remembered];
  }

  /**
   * The peers and askers that are not gone, some of them twice. The latest nodes to join come first,
   * because a rollout closes the older nodes.
   */
  get running(): PeerEntry[] {
    const askers = this.#askers.toReversed();
    const joining = askers.filter(({ at }) => at > this.#joiningSince);
    const all = [...joining, ...this.inView, ...askers, ...this.#options.remembered()];
    return all.filter((peer) => !this.isGone(peer));
  }

  isGone(peer: PeerEntry): boolean {
    return (this.#exited.size > 0 && this.#exited.has(keyOf(peer))) || this.hasClosed(peer);
  }

  /** The address of such a peer is often silent, so a dial would only delay the caller. */
  hasClosed(peer: PeerEntry): boolean {
    return this.departures.closedAt(peer) !== undefined;
  }

  /** Whether the view has a peer that may be running. */
  hasPeer(): boolean {
    const { view, peers } = this.#options;
    this.#hasHadPeer ||= view.members.length > 0;
    return view.members.some((peer) => !this.isGone(entryOf(peer, peers)));
  }

  /** Returns `hasPeer` to `PeerFinder`, which gets `changed` when the result no longer holds. */
  review(): boolean {
    return (this.#isReviewedWithPeer = this.hasPeer());
  }

  /** The overlay has handled an input, which may have changed its view. */
  onOverlayInput(effects: Notifier): void {
    if (this.hasPeer() !== this.#isReviewedWithPeer) notify({ effects }, { type: "changed" });
  }

  /** Whether there is evidence that no other node runs. */
  isAlone(now: Instant): boolean {
    if (this.hasPeer() || this.#options.findings().mayFindPeer(now)) return false;
    const areGone =
      now >= this.#joinExpectedUntil && this.remembered.every((peer) => this.isGone(peer));
    return areGone && (this.hasHadPeer || this.isFirst);
  }

  /** The application may exit next, so peers that can have restarted are tried again. */
  recheck(now: Instant): void {
    if (this.isClosing) return;
    for (const [key, { name }] of this.#exited) if (canReturn(name)) this.#exited.delete(key);
    this.recheckedAt = now;
    this.version++;
  }

  /** Both hand-overs share one `recheck`. */
  onClosing(now: Instant): void {
    this.recheck(now);
    this.isClosing = true;
  }

  /** Returns whether the failure proves that the peer is gone. */
  onDialFailed(peer: PeerEntry, reason: StreamFailure | "closed", effects: Notifier): boolean {
    // A dial ends as `malformed` if another node answers, and as `undecryptable` if that node has another label.
    if (reason !== "refused" && reason !== "malformed" && reason !== "undecryptable") return false;
    if (this.#exited.has(keyOf(peer))) return true;
    this.#exited.set(keyOf(peer), peer);
    this.version++;
    notify({ effects }, { type: "changed" });
    return true;
  }

  onSignOfLife(peer: PeerEntry, now: Instant, run?: number): void {
    this.#hasHadPeer ||= this.#options.view.members.length > 0;
    this.departures.onSignOfLife(peer.address, now, run);
    if (this.#exited.size > 0) this.#exited.delete(keyOf(peer));
  }

  /** A node is about to join this node. */
  onAsked(asker: PeerEntry | undefined, now: Instant): void {
    if (asker === undefined) return void (this.#joinExpectedUntil = now + JOIN_MS);
    const { name, address } = asker;
    const others = this.#askers.filter((one) => one.address !== address);
    this.#askers = [...others, { name, address, at: now }].slice(-MAX_ASKERS);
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
