/**
 * Sends changes to unlisted members by rumor: to some at once, which pass them on. It also knows which sessions are full (back-pressure) or connected.
 *
 *     fits a packet ─────────────────────────▶ datagrams, to peers chosen at random
 *     larger, one of many, or waits for copies ─▶ sessions, to the partners of this node
 *
 * @module
 */
import type {
  Instant,
  PeerId,
  Peers,
  PeerSampler,
  SessionEnd,
  SessionInput,
} from "../kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { InputContext } from "./input-context.ts";
import { readableBy } from "./peers-of-9fb040c.ts";
import type { ChangePartners } from "./change-partners.ts";
import type { ThrottledSender } from "./throttled-sender.ts";
import { sizeOfMessage } from "./wire.ts";
import type { Change, News, Offer } from "./messages.ts";

export interface ChangeSenderParts {
  readonly config: AntiEntropyConfig;
  readonly peers: Peers;
  readonly sampler: PeerSampler;
  readonly partners: ChangePartners;
  readonly throttled: ThrottledSender;
}

/** The latest answer of a peer that came on a connection. */
interface Contact {
  at: Instant;
  isPosted: boolean;
}

export interface SavedChangeSender {
  readonly full: readonly PeerId[];
  readonly contacts: readonly (readonly [peer: PeerId, contact: Contact])[];
}

/**
 * For so long after an answer, the connection to a peer is probably open. A wrong guess costs one
 * datagram, or one round trip.
 */
const CONNECTED_MS = 50_000;

/** Whether a new session would bring no answer either. */
export function isPeerGone(reason: SessionEnd): boolean {
  return reason === "dead" || reason === "refused" || reason === "incapable";
}

export class ChangeSender {
  readonly #parts: ChangeSenderParts;
  /** Peers whose sessions take nothing more at present. */
  readonly #full = new Set<PeerId>();
  readonly #contacts = new Map<PeerId, Contact>();

  constructor(parts: ChangeSenderParts) {
    this.#parts = parts;
  }

  /** How many peers get a change at once. */
  get fanout(): number {
    const { config, sampler } = this.#parts;
    return config.newsFanout === Infinity ? sampler.size : config.newsFanout;
  }

  /** Sends a change for which this node awaits no answer. Returns the number of peers. */
  gossip(
    change: News | Offer,
    count: number,
    except: PeerId,
    isOneOfMany: boolean,
    context: InputContext,
  ): number {
    const { peers, sampler, partners, throttled } = this.#parts;
    let told = 0;
    if (count === 0 || sampler.size === 0) return told;
    if (!isOneOfMany && this.#fitsPacket(change)) {
      for (const peer of sampler.sample(count, except, context.rng)) {
        if (throttled.send(readableBy(peer, peers, change), peer, context.effects)) told++;
      }
      return told;
    }
    const chosen = partners.order.slice(0, count + 1).filter((peer) => peer !== except);
    for (const peer of chosen.slice(0, count)) if (this.post(change, peer, context)) told++;
    return told;
  }

  /** Posts an offer; false if there is no room for it now. */
  offer(offer: Offer, peer: PeerId, isOneOfMany: boolean, context: InputContext): boolean {
    if (!this.post(offer, peer, context)) return false;
    if (!isOneOfMany) this.sendDatagramToo(offer, peer, context);
    return true;
  }

  /** A new connection takes two round trips, so a peer without one also gets a small offer in a datagram. */
  sendDatagramToo(offer: Offer, peer: PeerId, { now, effects }: InputContext): void {
    const { peers, throttled } = this.#parts;
    const isConnected = now - (this.#contacts.get(peer)?.at ?? -Infinity) <= CONNECTED_MS;
    if (isConnected || !this.#fitsPacket(offer)) return;
    throttled.send(readableBy(peer, peers, offer), peer, effects);
  }

  /** Returns false if there is no room for it now. */
  post(change: News | Offer | Change, peer: PeerId, { effects }: InputContext): boolean {
    const { peers, throttled } = this.#parts;
    if (this.#full.has(peer)) effects.drop("peerFull");
    else if (change.type !== "change")
      return throttled.post(readableBy(peer, peers, change), peer, effects);
    // The session has limits of its own, and a change that is left out would be late by a round.
    else effects.post(peer, change);
    return !this.#full.has(peer);
  }

  isFull(peer: PeerId): boolean {
    return this.#full.has(peer);
  }

  /** A peer has answered an offer on a connection. */
  answered(peer: PeerId, isPosted: boolean, now: Instant): void {
    this.#contacts.set(peer, { at: now, isPosted });
  }

  /** Whether this peer is known to answer every offer. */
  alwaysAnswers(peer: PeerId): boolean {
    return this.#contacts.get(peer)?.isPosted === true;
  }

  handleSession({ type, peer }: SessionInput): void {
    if (type === "sessionFull") this.#full.add(peer);
    if (type === "sessionFree" || type === "sessionDown") this.#full.delete(peer);
    if (type === "sessionDown") this.forget(peer);
  }

  /** The process of a peer may be another one from now on. */
  forget(peer: PeerId): void {
    this.#contacts.delete(peer);
  }

  save(): SavedChangeSender {
    const contacts = Array.from(this.#contacts, ([peer, one]) => [peer, { ...one }] as const);
    return { full: [...this.#full], contacts };
  }

  restore({ full, contacts }: SavedChangeSender): void {
    for (const peer of full) this.#full.add(peer);
    for (const [peer, contact] of contacts) this.#contacts.set(peer, { ...contact });
  }

  #fitsPacket(change: News | Offer): boolean {
    return sizeOfMessage(change) <= this.#parts.config.packetBytes;
  }
}
