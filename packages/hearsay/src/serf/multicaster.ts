/**
 * Sends events and queries to all members, along the tree.
 *
 *     post ─▶ waiting ─▶ packets, every 20 ms at most ─▶ receivers of the tree ─▶ theirs ─▶ …
 *
 * The first message goes at once. Those that follow within 20 ms go together, so that many cost few
 * packets. Packets can be lost: `EventRepair` brings what was in them.
 * @module
 */
import { MAX_COMPOUND_PARTS } from "../codec/index.ts";
import { later, NEVER } from "../kernel/index.ts";
import type { Instant, PeerId, Rng, TenantEffects } from "../kernel/index.ts";
import type { SerfLayerOptions } from "./config.ts";
import type { SerfMulticastTree } from "./multicast-tree.ts";
import { encodeNews, pack } from "./multicast-wire.ts";
import type { LayerMessage, Multicast, SerfNews } from "./multicast-wire.ts";
import { done } from "./outcomes.ts";

/** Ms between two rounds of sending. Longer packs more messages together, and delays them more. */
const ROUND_MS = 20;

/** Packets of one round. Each goes to a dozen members, and more could overflow socket buffers. */
const ROUND_PACKETS = 16;

/**
 * Queued messages above which a program's commands wait (back-pressure). A short burst never waits.
 */
const MAX_QUEUED = 1024;

/**
 * Bytes of a packet beside its messages, at most: two names of `MAX_NAME_BYTES`, and 16 of headers.
 */
const HEADER_BYTES = 272;

/** The length prefix of a message in a compound. */
const LENGTH_BYTES = 2;

type Effects = TenantEffects<LayerMessage>;

/** @internal */
export interface SavedMulticaster {
  readonly waiting: readonly Uint8Array[];
  readonly commands: readonly number[];
  readonly nextRound: Instant;
}

export class Multicaster {
  readonly #options: Pick<SerfLayerOptions, "name" | "peers">;
  readonly #tree: SerfMulticastTree;
  readonly #packetBytes: number;
  #waiting: Uint8Array[] = [];
  /** Commands that wait until there is room. */
  #commands: number[] = [];
  /** Nothing is sent before this time. */
  #nextRound = 0 as Instant;

  constructor(
    options: Pick<SerfLayerOptions, "name" | "peers">,
    tree: SerfMulticastTree,
    datagramBytes: number,
  ) {
    this.#options = options;
    this.#tree = tree;
    this.#packetBytes = datagramBytes - HEADER_BYTES;
  }

  get deadline(): Instant {
    return this.#waiting.length > 0 ? this.#nextRound : NEVER;
  }

  /** Whether a message of this size travels this way. */
  hasRoomFor(bytes: number): boolean {
    return bytes + LENGTH_BYTES <= this.#packetBytes;
  }

  /** Sends a message to all members. */
  post(message: SerfNews, now: Instant, rng: Rng, effects: Effects): void {
    this.#waiting.push(encodeNews(message));
    this.handleTimeout(now, rng, effects);
  }

  /** Back-pressure: a command finishes at once unless the queue is too long. */
  admit(id: number, effects: Effects): void {
    if (this.#waiting.length <= MAX_QUEUED) done(id, effects);
    else this.#commands.push(id);
  }

  handleTimeout(now: Instant, rng: Rng, effects: Effects): void {
    if (now < this.deadline) return;
    this.#nextRound = later(now, ROUND_MS);
    for (let packets = 0; packets < ROUND_PACKETS && this.#waiting.length > 0; packets++) {
      const messages = this.#waiting.splice(0, this.#fitting(this.#waiting, 0));
      this.#send(pack(messages), this.#options.name, rng, effects);
    }
    if (this.#waiting.length > MAX_QUEUED) return;
    for (const id of this.#commands.splice(0, MAX_QUEUED)) done(id, effects);
  }

  /** Passes on what another node has sent. */
  passOn({ until, packet }: Multicast, rng: Rng, effects: Effects): void {
    if (until !== undefined) this.#send(packet, until, rng, effects);
  }

  /** Sends messages to one member, in so many packets at most. */
  sendToMember(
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

  save(): SavedMulticaster {
    return {
      waiting: [...this.#waiting],
      commands: [...this.#commands],
      nextRound: this.#nextRound,
    };
  }

  restore({ waiting, commands, nextRound }: SavedMulticaster): void {
    this.#waiting = [...waiting];
    this.#commands = [...commands];
    this.#nextRound = nextRound;
  }

  #send(packet: Uint8Array, until: string, rng: Rng, effects: Effects): void {
    for (const receiver of this.#tree.receivers(until, rng)) {
      const { peer, isPlain } = receiver;
      if (isPlain) {
        // With news in each packet, too, Serf agents would get more than they can handle, and drop some.
        const address = this.#options.peers.addressOf(peer);
        effects.sendTo(address, { type: "bundle", packet }, "alone");
      } else {
        const to = this.#options.peers.nameOf(peer);
        effects.send(peer, { type: "multicast", to, until: receiver.until, packet });
      }
    }
  }

  /** How many messages from `first` on go into a packet; at least one. */
  #fitting(messages: readonly Uint8Array[], first: number): number {
    const most = Math.min(messages.length, first + MAX_COMPOUND_PARTS);
    let left = this.#packetBytes;
    let at = first;
    while (at < most) {
      left -= (messages[at] as Uint8Array).length + LENGTH_BYTES;
      if (left < 0 && at > first) break;
      at++;
    }
    return at - first;
  }
}
