/**
 * The peers with which a node exchanges its maps. The relation is symmetric, and needs a link.
 *
 * With HyParView, the neighbours are the active view. Peer sampling has no links, so the node opens
 * links to a few peers of its view, sends heartbeats, and periodically replaces the oldest link,
 * which also reconnects the sides of a healed partition. A node without maps chooses no neighbours.
 * @module
 */
import { later, NEVER, NO_PEER, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId, Peers, PeerSampler, Rng } from "../../core/kernel/index.ts";
import type { StreamFailure } from "../../core/kernel/index.ts";
import type { AntiEntropyMessage } from "../anti-entropy/index.ts";
import { sampleOf } from "../overlay/view.ts";
import { entryOf } from "../overlay/index.ts";
import type { KnownPeers } from "../peer-finder/index.ts";
import type { RelayContext } from "./context.ts";
import { PacedLink } from "./paced-link.ts";

export interface NeighbourOptions {
  readonly peers: Peers;
  readonly view: PeerSampler & { readonly members: readonly PeerId[] };
  /** The name of the overlay, if it has a link to each peer of its view. */
  readonly overlay: string | undefined;
  readonly known: KnownPeers;
}

type ChangeListener = (peer: PeerId, isUp: boolean, context: RelayContext) => void;

/**
 * The number of neighbours without HyParView. There is no tree then, so a write crosses every link,
 * and more neighbours would increase the traffic.
 */
const DEGREE = { wanted: 4, most: 12 } as const;
/**
 * The mean time between two replacements of a link. Each replacement costs a connection and a
 * comparison.
 */
const REPLACE_MS = 10 * RESPONSE_MS;
const SWEEP_MS = RESPONSE_MS;
const SWEEPS = { perHeartbeat: 2, untilSilent: 6 } as const;
/** After this time, a dial no longer delays other dials or a map's readiness. */
const DIAL_MS = 2 * ROUND_TRIP_MS;

export class MapNeighbours implements PeerSampler {
  deadline: Instant = NEVER;
  readonly #options: NeighbourOptions;
  readonly #onChange: ChangeListener;
  /** The linked neighbours, ordered from the oldest to the newest link. */
  private readonly linked = new Map<PeerId, PacedLink>();
  /**
   * The number of sweeps since each neighbour's last bytes. Sweeps are counted instead of time, so
   * that a pause of this process does not remove any neighbour.
   */
  private readonly silentSweeps = new Map<PeerId, number>();
  private readonly dialedAt = new Map<PeerId, Instant>();
  /** The neighbours that this node has joined, and that have sent nothing since. */
  private readonly unanswered = new Set<PeerId>();
  /** The peers that are temporarily not dialed again, keyed by address and name. */
  private readonly skipped = new Map<string, "untilRetry" | "untilSweep">();
  private replaceAt = 0 as Instant;
  private sweeps = 0;

  constructor(options: NeighbourOptions, onChange: ChangeListener) {
    this.#options = options;
    this.#onChange = onChange;
  }

  get size(): number {
    return this.linked.size;
  }

  get members(): PeerId[] {
    return [...this.linked.keys()];
  }

  get links(): ReadonlyMap<PeerId, PacedLink> {
    return this.linked;
  }

  has(peer: PeerId): boolean {
    return this.linked.has(peer);
  }

  isUnanswered(peer: PeerId): boolean {
    return this.unanswered.has(peer);
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return sampleOf(this.members, count, except, rng);
  }

  /**
   * Whether a pending dial is likely to add a neighbour soon, or is the node's only way to get a
   * neighbour.
   */
  isDialing(now: Instant): boolean {
    const { known, view } = this.#options;
    // A first node must be able to run alone, so it does not wait for dials to lost peers, which
    // can overlap forever.
    const needsDial = this.size === 0 && (view.size > 0 || !known.isFirst);
    return needsDial ? this.dialedAt.size > 0 : this.#recentDials(now) > 0;
  }

  send(peer: PeerId, message: AntiEntropyMessage, context: RelayContext): void {
    this.linked.get(peer)?.send(message, context);
  }

  /**
   * Dials the missing neighbours. A closing node without neighbours also tries peers outside its
   * view.
   */
  fill(isClosing: boolean, isSearching: boolean, context: RelayContext): void {
    const { now, rng } = context;
    const { peers, view, overlay, known } = this.#options;
    if (this.deadline === NEVER) this.deadline = later(now, SWEEP_MS);
    const isShort = (): boolean => this.size + this.#recentDials(now) < DEGREE.wanted;
    let isReplacing = now >= this.replaceAt && !isClosing;
    if (isReplacing) {
      this.replaceAt = later(now, REPLACE_MS * (0.5 + rng.unit()));
      this.retryAll();
    }
    for (const peer of view.sample(view.size, NO_PEER, rng)) {
      if (overlay !== undefined || isShort()) this.#dial(peer, context);
      else if (isReplacing && this.#dial(peer, context)) {
        isReplacing = false;
        // Closing a slow link would waste the part of its transfer that is in flight.
        const [oldest] = [...this.linked].find(([, link]) => !link.isSlow(context)) ?? [];
        if (this.size >= DEGREE.wanted && oldest !== undefined) this.remove(oldest, context);
      }
    }
    // With peer sampling, the view can consist entirely of exited jobs and of new nodes that know
    // of no map, so a searching node also dials remembered peers. So does a node that has lost its
    // peers and its seeds, because only refused dials prove that no replica is left.
    const needsSource =
      isSearching && (overlay === undefined || (this.size === 0 && known.hasLostSeeds()));
    if (!needsSource && (!isClosing || this.size > 0)) return;
    for (const { name, address } of known.remembered) {
      const peer = peers.intern(name, address);
      if (isShort()) this.#dial(peer, context);
      peers.release(peer);
    }
  }

  /** Allows the skipped peers to be dialed again, because they may have restarted. */
  retryAll(): void {
    this.skipped.clear();
  }

  /**
   * Sends heartbeats, and removes silent and surplus neighbours. Peers in HyParView's active view
   * are skipped, because HyParView monitors them.
   */
  sweep(context: RelayContext): void {
    const { now, effects } = context;
    const { view, overlay } = this.#options;
    const isHeartbeatDue = ++this.sweeps % SWEEPS.perHeartbeat === 0;
    for (const [key, reason] of this.skipped) if (reason === "untilSweep") this.skipped.delete(key);
    for (const peer of this.linked.keys()) {
      if (overlay !== undefined && view.members.includes(peer)) continue;
      const hasReceived = now - (effects.receivedAt?.(peer) ?? -Infinity) < SWEEP_MS;
      const sweeps = 1 + (hasReceived ? 0 : (this.silentSweeps.get(peer) ?? 0));
      this.silentSweeps.set(peer, sweeps);
      const isSilent = sweeps > SWEEPS.untilSilent;
      if (isSilent || (overlay === undefined && this.size > DEGREE.most))
        this.remove(peer, context);
      else if (isHeartbeatDue) effects.sendLinked(peer, { type: "status", replicas: [] });
    }
    this.deadline = this.size > 0 ? later(now, SWEEP_MS) : NEVER;
  }

  add(peer: PeerId, context: RelayContext): void {
    if (this.has(peer)) return;
    if (!this.dialedAt.delete(peer)) context.effects.link(peer);
    if (this.deadline === NEVER) this.deadline = later(context.now, SWEEP_MS);
    this.skipped.delete(this.#keyOf(peer));
    this.linked.set(peer, new PacedLink(peer));
    this.#onChange(peer, true, context);
  }

  remove(peer: PeerId, context: RelayContext): void {
    if (this.has(peer)) context.effects.sendLinked(peer, { type: "leave" });
    this.onLost(peer, "closed", context);
  }

  removeAll(context: RelayContext): void {
    for (const peer of [...this.members, ...this.dialedAt.keys()]) this.remove(peer, context);
    // These peers have not failed, so the next map need not wait to dial them.
    this.retryAll();
  }

  onMessage(peer: PeerId): void {
    this.unanswered.delete(peer);
    this.silentSweeps.delete(peer);
  }

  onLinkFree(peer: PeerId, context: RelayContext): void {
    this.linked.get(peer)?.onFree(context);
  }

  onLinkUp(peer: PeerId, context: RelayContext): void {
    if (!this.dialedAt.has(peer)) return;
    context.effects.sendLinked(peer, { type: "join" });
    this.unanswered.add(peer);
    this.add(peer, context);
  }

  onLost(peer: PeerId, reason: StreamFailure | "closed", context: RelayContext): void {
    const wasDialed = this.dialedAt.delete(peer);
    if (!wasDialed && !this.linked.delete(peer)) return;
    this.unanswered.delete(peer);
    this.silentSweeps.delete(peer);
    const { known, peers } = this.#options;
    const isGone = wasDialed && known.onDialFailed(entryOf(peer, peers), reason, context.effects);
    this.skipped.set(this.#keyOf(peer), isGone ? "untilRetry" : "untilSweep");
    context.effects.unlink(peer);
    if (!wasDialed) this.#onChange(peer, false, context);
  }

  #dial(peer: PeerId, { now, effects }: RelayContext): boolean {
    const isKnown = this.has(peer) || this.dialedAt.has(peer);
    if (isKnown) return false;
    const { known, peers } = this.#options;
    const entry = entryOf(peer, peers);
    const skip = this.skipped.get(this.#keyOf(peer));
    // A peer that has refused a dial may have shown since that it runs.
    const isSkipped = skip === "untilRetry" ? known.isGone(entry) : skip !== undefined;
    if (isSkipped || known.hasClosed(entry)) return false;
    this.dialedAt.set(peer, now);
    effects.link(peer);
    return true;
  }

  #recentDials(now: Instant): number {
    return [...this.dialedAt.values()].filter((at) => now - at < DIAL_MS).length;
  }

  #keyOf(peer: PeerId): string {
    const { peers } = this.#options;
    return `${peers.addressOf(peer)} ${peers.nameOf(peer)}`;
  }
}
