/**
 * Sends messages of Serf's layer to all members, and computes how long that takes.
 *
 *     events, queries    to hearsay nodes along a tree; to other members by gossip, too
 *     intents            by gossip
 *
 * @module
 */
import { retransmitLimit } from "../kernel/index.ts";
import type { Instant, PeerId, PeerSampler, Rng, TenantEffects } from "../kernel/index.ts";
import { SERF_DEFAULTS } from "./config.ts";
import type { SerfConfig, SerfLayerOptions } from "./config.ts";
import { SerfMulticastTree } from "./multicast-tree.ts";
import { encodeNews } from "./multicast-wire.ts";
import type { LayerMessage, SerfNews } from "./multicast-wire.ts";
import { Multicaster } from "./multicaster.ts";
import { SERF_MESSAGES } from "./wire.ts";
import type { SerfMessage } from "./wire.ts";

/** Serf's `QueryTimeoutMult`. */
const QUERY_TIMEOUT_MULT = 16;

/**
 * These are sent more often than other messages. No state exchange repairs a query, and a Serf
 * agent that misses a leave intent reports a failure. Twice memberlist's `RetransmitMult`.
 */
const URGENT: ReadonlySet<SerfMessage["type"]> = new Set(["query", "leaveIntent"]);
const URGENT_RETRANSMIT_MULT = 8;

/**
 * Rounds of gossip for each digit of the number of members. A fanout of 3 multiplies the informed
 * members by more than ten in three rounds.
 */
const SPREADING_ROUNDS = 3;

type Effects = TenantEffects<LayerMessage>;

export class Spreader {
  readonly tree: SerfMulticastTree;
  readonly multicaster: Multicaster;
  readonly #config: SerfConfig;
  readonly #sampler: PeerSampler;

  constructor(config: SerfConfig, options: SerfLayerOptions) {
    this.tree = new SerfMulticastTree(options);
    this.multicaster = new Multicaster(options, this.tree, config.datagramBytes);
    this.#config = config;
    this.#sampler = options.sampler;
  }

  /**
   * Ms for which a message can still travel from member to member after this node has sent it for
   * the last time.
   */
  get spreadingMs(): number {
    return this.#config.gossipIntervalMs * this.#transmits(SPREADING_ROUNDS);
  }

  /** Ms that a query waits for answers, unless the application sets it. */
  get queryTimeoutMs(): number {
    return this.#config.gossipIntervalMs * this.#transmits(QUERY_TIMEOUT_MULT);
  }

  /** Spreads an event or a query that no hearsay node has spread yet. */
  spread(message: SerfNews, now: Instant, rng: Rng, effects: Effects): void {
    if (!this.multicaster.hasRoomFor(sizeOf(message))) return this.gossip(message, effects);
    this.multicaster.post(message, now, rng, effects);
    this.gossipToPlain(message, effects);
  }

  /** Gossips a multicast event or query, too, if some members cannot read multicasts. */
  gossipToPlain(message: SerfNews, effects: Effects): void {
    if (this.tree.hasPlain) this.gossip(message, effects);
  }

  /** Sends a query to one member, which does not spread it. */
  sendToMember(peer: PeerId, message: SerfNews, effects: Effects): void {
    if (!this.tree.reads(peer)) return effects.send(peer, message);
    this.multicaster.sendToMember(peer, [encodeNews(message)], 1, effects);
  }

  /** Sends a message by gossip. After the last transmission, the input `spent` has the key. */
  gossip(message: SerfMessage, effects: Effects, key = ""): void {
    if (sizeOf(message) > this.#config.datagramBytes) return effects.drop("tooLargeToPassOn");
    const least = URGENT.has(message.type) ? URGENT_RETRANSMIT_MULT : SERF_DEFAULTS.retransmitMult;
    const times = this.#transmits(Math.max(this.#config.retransmitMult, least));
    effects.offer(message, times, key);
  }

  #transmits(times: number): number {
    return retransmitLimit(times, this.#sampler.size + 1);
  }
}

function sizeOf(message: SerfMessage): number {
  return SERF_MESSAGES.find(({ type }) => type === message.type)?.sizeOf(message) ?? 0;
}
