/**
 * Pending requests to become a neighbour.
 *
 *     begin ──▶ linking ── link is up ──▶ asked ──▶ end: accepted, refused, link lost
 *                  └────────── too late ──────────┘
 *
 * A peer that has refused is not asked again until the overlay clears its backoffs (HyParView: at
 * the next shuffle), so that a node whose spares are all full asks each of them once and then
 * waits.
 * @module
 */
import { later, NEVER, NO_PEER } from "../../core/kernel/index.ts";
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
  readonly endsAt: Instant;
  asked: boolean;
}

export interface PendingRequestsConfig {
  /** Ms to wait for a new neighbour before another peer is asked. */
  readonly neighbourTimeoutMs: number;
}

/**
 * Peers asked to be neighbours at the same time. Others are not asked (`tooManyPetitions`). The
 * limit equals the size of the largest active view.
 */
const MAX_PENDING_REQUESTS = 64;

export class PendingRequests {
  readonly #config: PendingRequestsConfig;
  readonly #peers: Peers;
  /** In the order in which they end: they all last equally long. */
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

  get deadline(): Instant {
    return this.waiting[0]?.endsAt ?? NEVER;
  }

  /** False if there are too many. A peer is not asked twice. */
  begin(peer: PeerId, priority: number, now: Instant): boolean {
    if (this.waiting.some((one) => one.peer === peer)) return true;
    if (this.waiting.length >= MAX_PENDING_REQUESTS) return false;
    this.#peers.retain(peer);
    const endsAt = later(now, this.#config.neighbourTimeoutMs);
    this.waiting.push({ peer, priority, endsAt, asked: false });
    return true;
  }

  /** Like `begin`, and opens the link. */
  request(
    peer: PeerId,
    priority: number,
    now: Instant,
    effects: Pick<TenantEffects<Message>, "link" | "drop">,
  ): void {
    if (this.begin(peer, priority, now)) effects.link(peer);
    else effects.drop("tooManyPetitions");
  }

  /** The link is up. Returns the request's priority if it must be sent now. */
  linked(peer: PeerId): number | undefined {
    const request = this.waiting.find((one) => one.peer === peer);
    if (request === undefined || request.asked) return undefined;
    request.asked = true;
    return request.priority;
  }

  /** Ends a request. Returns false if there was none. */
  end(peer: PeerId): boolean {
    const index = this.waiting.findIndex((one) => one.peer === peer);
    if (index < 0) return false;
    this.waiting.splice(index, 1);
    this.#peers.release(peer);
    return true;
  }

  /** Takes one whose time is over, or `NO_PEER`. */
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

  /** A spare that has not refused recently, or `NO_PEER`. */
  choose(spares: readonly PeerId[], rng: Rng): PeerId {
    const open =
      this.backedOff.length === 0
        ? spares
        : spares.filter((peer) => !this.backedOff.includes(peer));
    return open.length === 0 ? NO_PEER : (open[rng.below(open.length)] as PeerId);
  }
}
