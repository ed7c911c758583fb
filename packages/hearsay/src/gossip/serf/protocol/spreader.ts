/**
 * Sends the messages of the Serf layer to all members, and computes how long that takes.
 *
 *     events, queries    along a tree to hearsay nodes, and also by gossip to other members
 *     intents            by gossip
 *
 * The first multicast is sent immediately. Multicasts that follow within 20 ms are batched, to save
 * packets. The digests of `UserEvents` recover the events in lost packets.
 * @module
 */
import { MAX_COMPOUND_PARTS } from "../../../core/codec/index.ts";
import { later, NEVER, retransmitLimit } from "../../../core/kernel/index.ts";
import type { Instant, PeerId, Rng, TenantEffects } from "../../../core/kernel/index.ts";
import { SERF_DEFAULTS } from "./config.ts";
import type { SerfConfig, SerfLayerOptions } from "./config.ts";
import { encodeSpreadMessage, pack } from "./multicast-wire.ts";
import type { LayerMessage, Multicast, SpreadMessage } from "./multicast-wire.ts";
import { NameRing } from "./name-ring.ts";
import { done } from "./outcomes.ts";
import { SERF_MESSAGES } from "./wire.ts";
import type { SerfMessage } from "./wire.ts";

/** Serf's `QueryTimeoutMult`. */
const QUERY_TIMEOUT_MULT = 16;

/**
 * These message types are retransmitted twice as often as memberlist's `RetransmitMult` specifies.
 * No state exchange repairs a lost query, and a Serf agent that misses a leave intent reports a
 * failure.
 */
const URGENT: ReadonlySet<SerfMessage["type"]> = new Set(["query", "leaveIntent"]);
const URGENT_RETRANSMIT_MULT = 8;

/**
 * The number of gossip rounds for each decimal digit of the cluster size. With a fanout of 3, the
 * number of informed members grows more than tenfold in three rounds.
 */
const SPREADING_ROUNDS = 3;

/**
 * The interval between two rounds of sending. A longer interval batches more messages, but delays
 * them more.
 */
const ROUND_MS = 20;

/**
 * The number of packets sent in one round. Each packet goes to a dozen members, so more packets
 * could overflow socket buffers.
 */
const ROUND_PACKETS = 16;

/**
 * The number of queued messages above which the application's commands wait (back-pressure). A
 * short burst never waits.
 */
const MAX_QUEUED = 1024;

/** The maximum overhead of a packet: two names of `MAX_NAME_BYTES`, and 16 bytes of headers. */
const HEADER_BYTES = 272;

/** The size of the length prefix of each message in a compound message. */
const LENGTH_BYTES = 2;

type Effects = TenantEffects<LayerMessage>;

export class Spreader {
  readonly ring: NameRing;
  readonly #config: SerfConfig;
  readonly #options: SerfLayerOptions;
  readonly #packetBytes: number;
  private waiting: Uint8Array[] = [];
  /** The ids of the commands that wait until the queue has capacity. */
  private commands: number[] = [];
  /** Nothing is sent before this time. */
  private nextRound = 0 as Instant;

  constructor(config: SerfConfig, options: SerfLayerOptions) {
    this.ring = new NameRing(options);
    this.#config = config;
    this.#options = options;
    this.#packetBytes = config.datagramBytes - HEADER_BYTES;
  }

  get deadline(): Instant {
    return this.waiting.length > 0 ? this.nextRound : NEVER;
  }

  /**
   * How long a message can keep spreading after this node's last retransmission, in milliseconds.
   */
  get spreadingMs(): number {
    return this.#config.gossipIntervalMs * this.#transmits(SPREADING_ROUNDS);
  }

  /**
   * How long a query waits for responses, in milliseconds, unless the application sets a timeout.
   */
  get queryTimeoutMs(): number {
    return this.#config.gossipIntervalMs * this.#transmits(QUERY_TIMEOUT_MULT);
  }

  /** Spreads an event or a query that no hearsay node has spread yet. */
  spread(message: SpreadMessage, now: Instant, rng: Rng, effects: Effects): void {
    if (sizeOf(message) + LENGTH_BYTES > this.#packetBytes) return this.gossip(message, effects);
    this.waiting.push(encodeSpreadMessage(message));
    this.handleTimeout(now, rng, effects);
    this.gossipToPlain(message, effects);
  }

  /** Also sends an event or query by gossip if some members do not support multicasts. */
  gossipToPlain(message: SpreadMessage, effects: Effects): void {
    if (this.ring.hasPlain) this.gossip(message, effects);
  }

  /** Sends a query to one member, which does not spread it. */
  sendToMember(peer: PeerId, message: SpreadMessage, effects: Effects): void {
    if (!this.ring.reads(peer)) return effects.send(peer, message);
    this.sendPackets(peer, [encodeSpreadMessage(message)], 1, effects);
  }

  /**
   * Sends a message by gossip. After the last transmission, the layer gets a `spent` input with
   * `key`.
   */
  gossip(message: SerfMessage, effects: Effects, key = ""): void {
    if (sizeOf(message) > this.#config.datagramBytes) return effects.drop("tooLargeToPassOn");
    const min = URGENT.has(message.type) ? URGENT_RETRANSMIT_MULT : SERF_DEFAULTS.retransmitMult;
    const times = this.#transmits(Math.max(this.#config.retransmitMult, min));
    effects.offer(message, times, key);
  }

  /** Back-pressure: a command finishes at once unless the queue is too long. */
  admit(id: number, effects: Effects): void {
    if (this.waiting.length <= MAX_QUEUED) done(id, effects);
    else this.commands.push(id);
  }

  handleTimeout(now: Instant, rng: Rng, effects: Effects): void {
    if (now < this.deadline) return;
    this.nextRound = later(now, ROUND_MS);
    for (let packets = 0; packets < ROUND_PACKETS && this.waiting.length > 0; packets++) {
      const messages = this.waiting.splice(0, this.#fitting(this.waiting, 0));
      this.#send(pack(messages), this.#options.name, rng, effects);
    }
    if (this.waiting.length > MAX_QUEUED) return;
    for (const id of this.commands.splice(0, MAX_QUEUED)) done(id, effects);
  }

  /** Forwards a multicast from another node. */
  passOn({ until, packet }: Multicast, rng: Rng, effects: Effects): void {
    if (until !== undefined) this.#send(packet, until, rng, effects);
  }

  /** Sends messages to one member, in at most the given number of packets. */
  sendPackets(
    peer: PeerId,
    messages: readonly Uint8Array[],
    packets: number,
    effects: Effects,
  ): void {
    const to = this.#options.peers.nameOf(peer);
    for (let at = 0, sent = 0; at < messages.length && sent < packets; sent++) {
      const end = at + this.#fitting(messages, at);
      const packet = pack(messages.slice(at, end));
      effects.send(peer, { type: "multicast", to, until: undefined, packet });
      at = end;
    }
  }

  #send(packet: Uint8Array, until: string, rng: Rng, effects: Effects): void {
    for (const receiver of this.ring.receivers(until, rng)) {
      const { peer, isPlain } = receiver;
      if (isPlain) {
        // Send the bundle alone. If each packet also carried gossip updates, Serf agents would get
        // more messages than they can handle, and would drop some.
        const address = this.#options.peers.addressOf(peer);
        effects.sendTo(address, { type: "bundle", packet }, "alone");
      } else {
        const to = this.#options.peers.nameOf(peer);
        effects.send(peer, { type: "multicast", to, until: receiver.until, packet });
      }
    }
  }

  /** Returns how many messages from index `first` fit into a packet, but at least 1. */
  #fitting(messages: readonly Uint8Array[], first: number): number {
    const max = Math.min(messages.length, first + MAX_COMPOUND_PARTS);
    let left = this.#packetBytes;
    let at = first;
    while (at < max) {
      left -= (messages[at] as Uint8Array).length + LENGTH_BYTES;
      if (left < 0 && at > first) break;
      at++;
    }
    return at - first;
  }

  #transmits(times: number): number {
    return retransmitLimit(times, this.#options.sampler.size + 1);
  }
}

function sizeOf(message: SerfMessage): number {
  return SERF_MESSAGES.find(({ type }) => type === message.type)?.sizeOf(message) ?? 0;
}
