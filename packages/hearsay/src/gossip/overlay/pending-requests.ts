/**
 * The pending requests of a node to become another node's neighbour.
 *
 *     begin ──▶ connecting ── link is up ──▶ request sent ──▶ end: accepted, refused, or link lost
 *                   └───────────── timeout ──────────────┘
 *
 * A peer that has refused is not asked again until the overlay clears its backoffs, which HyParView
 * does at each shuffle. If all candidates have full views, a node therefore asks each candidate
 * once, and then waits.
 * @module
 */
import { later, NEVER, NO_PEER, SilenceTimer } from "../../core/kernel/index.ts";
import type {
  Instant,
  Message,
  PeerId,
  Peers,
  Rng,
  TenantEffects,
} from "../../core/kernel/index.ts";

interface PendingRequest {
  readonly peer: PeerId;
  readonly priority: number;
  readonly startedAt: Instant;
  endsAt: Instant;
  asked: boolean;
}

export interface PendingRequestsConfig {
  /** Milliseconds to wait for a new neighbour before another peer is asked. */
  readonly neighbourTimeoutMs: number;
}

/**
 * The maximum number of peers that a node asks concurrently to become its neighbours. Further peers
 * are not asked (`tooManyPetitions`). The limit equals the size of the largest active view.
 */
const MAX_PENDING_REQUESTS = 64;

export class PendingRequests {
  readonly #config: PendingRequestsConfig;
  readonly #peers: Peers;
  /** The pending requests, ordered by deadline. */
  private waiting: PendingRequest[] = [];
  private backedOff: PeerId[] = [];

  constructor(config: PendingRequestsConfig, peers: Peers) {
    this.#config = config;
    this.#peers = peers;
  }

  get isWaiting(): boolean {
    return this.waiting.length > 0;
  }

  get size(): number {
    return this.waiting.length;
  }

  /** Whether this peer has been asked, or has refused recently. */
  has(peer: PeerId): boolean {
    return this.backedOff.includes(peer) || this.waiting.some((one) => one.peer === peer);
  }

  hasPriority(priority: number): boolean {
    return this.waiting.some((one) => one.priority === priority);
  }

  get deadline(): Instant {
    return this.waiting[0]?.endsAt ?? NEVER;
  }

  /**
   * Records a request, unless a request to this peer is already pending. Returns false if too many
   * requests are pending.
   */
  begin(peer: PeerId, priority: number, now: Instant): boolean {
    if (this.waiting.some((one) => one.peer === peer)) return true;
    if (this.waiting.length >= MAX_PENDING_REQUESTS) return false;
    this.#peers.retain(peer);
    const endsAt = later(now, this.#config.neighbourTimeoutMs);
    this.waiting.push({ peer, priority, startedAt: now, endsAt, asked: false });
    this.#sort();
    return true;
  }

  /** Records a request as `begin` does, and opens the link. */
  request(
    peer: PeerId,
    priority: number,
    now: Instant,
    effects: Pick<TenantEffects<Message>, "link" | "drop">,
  ): void {
    if (this.begin(peer, priority, now)) effects.link(peer);
    else effects.drop("tooManyPetitions");
  }

  /**
   * Called when the link to a peer is up. Returns the priority of the request if the request must
   * be sent now.
   */
  linked(peer: PeerId): number | undefined {
    const request = this.waiting.find((one) => one.peer === peer);
    if (request === undefined || request.asked) return undefined;
    request.asked = true;
    return request.priority;
  }

  /**
   * Extends a request whose link has come up slowly. A request must not be abandoned and repeated
   * merely for being slow, because each acceptance makes the peer evict a neighbour.
   */
  onProgress(peer: PeerId, now: Instant): void {
    const request = this.waiting.find((one) => one.peer === peer);
    if (request === undefined) return;
    const silence = new SilenceTimer();
    silence.onProgress(now - request.startedAt);
    request.endsAt = later(now, silence.limitMs(request.endsAt - now));
    this.#sort();
  }

  /** Ends a request. Returns false if there was none. */
  end(peer: PeerId): boolean {
    const index = this.waiting.findIndex((one) => one.peer === peer);
    if (index < 0) return false;
    this.waiting.splice(index, 1);
    this.#peers.release(peer);
    return true;
  }

  /** Ends a request that has timed out, and returns its peer; `NO_PEER` if there is none. */
  takeLate(now: Instant): PeerId {
    const [first] = this.waiting;
    if (first === undefined || first.endsAt > now) return NO_PEER;
    this.end(first.peer);
    return first.peer;
  }

  backOff(peer: PeerId): void {
    this.backedOff.push(peer);
  }

  clearBackoffs(): void {
    if (this.backedOff.length > 0) this.backedOff = [];
  }

  /** A random candidate that has not refused recently, or `NO_PEER`. */
  choose(candidates: readonly PeerId[], rng: Rng): PeerId {
    const open =
      this.backedOff.length === 0
        ? candidates
        : candidates.filter((peer) => !this.backedOff.includes(peer));
    return open.length === 0 ? NO_PEER : (open[rng.below(open.length)] as PeerId);
  }

  #sort(): void {
    this.waiting.sort((a, b) => a.endsAt - b.endsAt);
  }
}
