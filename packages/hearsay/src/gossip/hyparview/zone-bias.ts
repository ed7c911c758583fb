/**
 * Biased neighbour selection: a node prefers neighbours in its own zone, and each zone keeps a few
 * links (bridges) to every other zone. HyParView consults this class wherever it would otherwise
 * choose a random peer.
 *
 * 1. Free slots of the active view go to local peers, and to peers in zones that lack bridges
 *    (`candidates`).
 * 2. A new local neighbour evicts a surplus bridge (`evictedNeighbour`).
 * 3. The passive view keeps peers of all zones, from which new bridges are made
 *    (`evictedPassivePeer`).
 * 4. In each round, a node closes its redundant bridges. If it has too few local neighbours, or if
 *    its zone has too few bridges, it demands a new link with a request that cannot be refused
 *    (`onDeadline`).
 *
 * Joins and the healing of partitions ignore zones. Bindal et al. give each peer mostly local
 * neighbours, and Le Blond et al. limit the links that leave a whole zone. Here, the nodes count
 * those links themselves (`bridges.ts`), because there is no tracker.
 * @see Bindal et al. 2006, Improving Traffic Locality in BitTorrent via Biased Neighbor Selection
 * @see Le Blond, Legout, Dabbous 2011, Pushing BitTorrent Locality to the Limit
 * @module
 */
import { earlier, HASHER, later, NEVER, NO_PEER } from "../../core/kernel/index.ts";
import type {
  Address,
  Instant,
  PeerId,
  Peers,
  Rng,
  TenantEffects,
} from "../../core/kernel/index.ts";
import type { ZonedEntry } from "../overlay/peer-entry.ts";
import { sampleOf } from "../overlay/view.ts";
import type { View } from "../overlay/view.ts";
import { Bridges, BRIDGES_PER_ZONE, NO_ZONE } from "./bridges.ts";
import type { Bridge, HyParViewMessage } from "./wire.ts";

/** Changes within this time are combined into one report. */
const REPORT_DELAY_MS = 100;
/** A round lasts longer than a lost bridge stays in the reports. */
const ROUND_MS = 2000;
/**
 * If a zone has fewer bridges than this to another zone, its nodes evict neighbours to create
 * bridges.
 */
const MIN_BRIDGES = 2;
/**
 * The longest pause between two demands for a link. Demands keep failing if the views are too small
 * for all zones.
 */
const MAX_PAUSE_ROUNDS = 256;
/**
 * The backoff factors. All nodes of a zone demand the bridges that the zone lacks, so a node backs
 * off faster for a bridge than for a local neighbour.
 */
const BACK_OFF = { local: 2, bridge: 8 } as const;
/** The maximum number of addresses whose zones a node remembers, besides those in its views. */
const MAX_ADDRESSES = 1024;

/** The parts of HyParView that the bias reads. */
export interface BiasedOverlay {
  readonly name: string;
  readonly peers: Peers;
  readonly active: View;
  readonly passive: View;
}

/**
 * Normalizes a zone name. The name often comes from a file or a command, so it may have a trailing
 * newline or a different case.
 */
export function normalizeZone(zone: string): string {
  return zone.trim().toLowerCase();
}

export class ZoneBias {
  /**
   * A hash of the zone's name, which is used instead of the name so that a shuffle fits into a
   * datagram.
   */
  readonly zone: number;
  readonly #overlay: BiasedOverlay;
  private readonly bridges: Bridges;
  /**
   * The zone of each known address, ordered from the least to the most recently mentioned address.
   */
  private readonly zones = new Map<Address, number>();
  private reportAt: Instant = NEVER;
  private roundAt: Instant = NEVER;
  private hasChanged = false;
  /** The bridges that were redundant in the last round. */
  private redundant: readonly PeerId[] = [];
  private readonly demand = { peer: NO_PEER, roundsAgo: 0, pauseRounds: 1 };

  constructor(zone: string, overlay: BiasedOverlay) {
    this.zone = Math.max(HASHER.begin(0).text(normalizeZone(zone)).low, NO_ZONE + 1);
    this.#overlay = overlay;
    this.bridges = new Bridges(this.zone);
  }

  start(now: Instant, rng: Rng): void {
    this.roundAt = later(now, rng.unit() * ROUND_MS);
  }

  /**
   * Returns the time at which `onDeadline` is due. HyParView calls this method after each input.
   */
  schedule(now: Instant): Instant {
    if (this.hasChanged) this.reportAt = earlier(this.reportAt, later(now, REPORT_DELAY_MS));
    this.hasChanged = false;
    return earlier(this.reportAt, this.roundAt);
  }

  // What the node knows about zones

  zoneAt(address: Address): number | undefined {
    return this.zones.get(address);
  }

  /** Records the zones that a message mentions. */
  onMessage(message: HyParViewMessage, from: PeerId): void {
    switch (message.type) {
      case "neighbour":
      case "accepted":
      case "refused":
        return this.#onStatement(from, message.zone);
      case "forwardJoin":
        return this.#onMentions([message.newcomer]);
      case "shuffle":
        return this.#onMentions([message.origin, ...message.entries]);
      case "shuffleReply":
        return this.#onMentions(message.entries);
      case "probe":
        return this.#onMentions([message.sender]);
      case "probeReply":
        return this.#onMentions([message.sender, ...message.referrals]);
      default:
    }
  }

  onNeighbourUp(peer: PeerId): void {
    const { name, peers } = this.#overlay;
    const rank = HASHER.begin(0).text([name, peers.nameOf(peer)].sort().join()).low;
    this.bridges.add(peer, this.#zoneOf(peer), rank);
    this.hasChanged = true;
    if (peer !== this.demand.peer) return;
    this.demand.peer = NO_PEER;
    this.demand.roundsAgo = 0;
    const factor = this.#isLocal(peer) ? BACK_OFF.local : BACK_OFF.bridge;
    this.demand.pauseRounds = Math.min(factor * this.demand.pauseRounds, MAX_PAUSE_ROUNDS);
  }

  onNeighbourDown(peer: PeerId): void {
    this.bridges.delete(peer);
    this.hasChanged = true;
  }

  onReport(peer: PeerId, bridges: readonly Bridge[]): void {
    this.bridges.onReport(peer, bridges);
    this.hasChanged = true;
  }

  // Choosing peers

  /**
   * Returns the passive peers that may fill a free slot. For a node without neighbours, all passive
   * peers qualify.
   */
  candidates(): PeerId[] {
    return this.#overlay.passive.members.filter(
      (peer) => this.#isLocal(peer) || this.#bridgesTo(peer) < BRIDGES_PER_ZONE,
    );
  }

  /**
   * Returns a surplus bridge to evict for a local newcomer. A newcomer from another zone evicts a
   * random neighbour instead, because such newcomers would otherwise keep evicting each other.
   */
  evictedNeighbour(newcomer: PeerId, rng: Rng): PeerId | undefined {
    if (!this.#isLocal(newcomer)) return undefined;
    const surplus = this.#overlay.active.members.filter((peer) => this.bridges.isSurplus(peer));
    return anyOf(surplus, rng);
  }

  /**
   * Returns a peer of the zone that has the most peers in the passive view. Shuffles alone would
   * leave only local peers in the view.
   */
  evictedPassivePeer(rng: Rng): PeerId | undefined {
    const { members } = this.#overlay.passive;
    const zones = members.map((peer) => this.#zoneOf(peer));
    const counts = new Map<number, number>();
    for (const zone of zones) counts.set(zone, (counts.get(zone) ?? 0) + 1);
    const max = Math.max(...counts.values());
    const crowded = members.filter((_, i) => counts.get(zones[i] as number) === max);
    return anyOf(crowded, rng);
  }

  /**
   * Sends the reports that are due. Returns the neighbours to evict, and a peer from which to
   * demand a link.
   */
  onDeadline(
    now: Instant,
    rng: Rng,
    effects: TenantEffects<HyParViewMessage>,
  ): { evicted: PeerId[]; wanted: PeerId } {
    if (now >= this.reportAt) {
      this.reportAt = NEVER;
      const report = { type: "bridges", bridges: this.bridges.kept } as const;
      for (const peer of this.bridges.takeOutdated()) effects.sendLinked(peer, report);
    }
    if (now < this.roundAt) return { evicted: [], wanted: NO_PEER };
    this.roundAt = later(now, ROUND_MS);
    // A bridge is closed only if it is redundant in two consecutive rounds, because the reports may
    // still list lost bridges.
    const before = this.redundant;
    this.redundant = this.#overlay.active.members.filter((peer) => this.bridges.isRedundant(peer));
    const evicted = this.redundant.filter((peer) => before.includes(peer));
    return { evicted, wanted: this.#nextDemand(rng) };
  }

  /**
   * Returns the peer from which to demand a link, or `NO_PEER`. Each link that the node obtains by
   * a demand lengthens the pause before the next demand. The pause is reset once the node lacks no
   * link.
   */
  #nextDemand(rng: Rng): PeerId {
    const { demand } = this;
    const lacking = this.#lacking();
    const isCutOff = this.bridges.kept.length === 0;
    if (++demand.roundsAgo < demand.pauseRounds && !isCutOff) return NO_PEER;
    if (lacking.length === 0 && demand.roundsAgo >= MAX_PAUSE_ROUNDS) demand.pauseRounds = 1;
    return (demand.peer = anyOf(lacking, rng) ?? NO_PEER);
  }

  /** The passive peers for which this node would evict a neighbour. */
  #lacking(): PeerId[] {
    const { active, passive } = this.#overlay;
    const locals = active.members.filter((peer) => this.#isLocal(peer)).length;
    const lacksLocals = locals < Math.floor(active.limit / 2);
    const mayBridge = locals === active.size || this.bridges.kept.length < MIN_BRIDGES;
    return passive.members.filter((peer) =>
      this.#isLocal(peer) ? lacksLocals : mayBridge && this.#bridgesTo(peer) < MIN_BRIDGES,
    );
  }

  #onStatement(peer: PeerId, zone: number | undefined): void {
    if (peer === NO_PEER) return;
    this.#remember(this.#overlay.peers.addressOf(peer), zone);
    // A neighbour that repeats its request has lost this node's report, so the report must be sent
    // again.
    if (this.#overlay.active.has(peer)) this.onNeighbourUp(peer);
  }

  /**
   * Records zones that other nodes mention. A mention may describe an earlier process at the
   * address, so a neighbour's own statement has precedence.
   */
  #onMentions(entries: readonly ZonedEntry[]): void {
    const { active, peers } = this.#overlay;
    const neighbours = new Set(active.members.map((peer) => peers.addressOf(peer)));
    for (const { address, zone } of entries) {
      if (zone !== undefined && !neighbours.has(address)) this.#remember(address, zone);
    }
  }

  #remember(address: Address, zone: number | undefined): void {
    const { active, passive, peers } = this.#overlay;
    this.zones.delete(address);
    if (zone !== undefined) this.zones.set(address, zone);
    if (this.zones.size <= MAX_ADDRESSES + active.limit + passive.limit) return;
    const inViews = new Set(
      [...active.members, ...passive.members].map((peer) => peers.addressOf(peer)),
    );
    for (const oldest of this.zones.keys()) {
      if (!inViews.has(oldest)) return void this.zones.delete(oldest);
    }
  }

  #zoneOf(peer: PeerId): number {
    return this.zoneAt(this.#overlay.peers.addressOf(peer)) ?? NO_ZONE;
  }

  #isLocal(peer: PeerId): boolean {
    return this.#zoneOf(peer) === this.zone;
  }

  #bridgesTo(peer: PeerId): number {
    return this.bridges.countTo(this.#zoneOf(peer));
  }
}

function anyOf(peers: readonly PeerId[], rng: Rng): PeerId | undefined {
  return sampleOf(peers, 1, NO_PEER, rng)[0];
}
