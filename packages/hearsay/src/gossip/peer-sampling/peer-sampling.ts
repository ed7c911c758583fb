/**
 * Gossip-based peer sampling: supplies random peers without a member list and without links.
 *
 * Each node has a view of c peers. Each entry has an age, which grows with every exchange. Nodes
 * keep exchanging parts of their views, so a view approximates a fresh random sample of the
 * cluster. The class follows the order of the paper (figure 1):
 *
 * 1. Active thread (`#exchange`, `#onReply`). In each cycle, a node selects a peer of its view, at
 *    random or by age. It sends its own entry and part of its view, and merges the reply.
 * 2. Passive thread (`#onRequest`). The peer replies with part of its view, and merges the request.
 * 3. View selection (`#offer`, `#merge`). A node sends random entries, and avoids the H oldest.
 *    After a merge, it shrinks the view to c entries: it removes up to H of the oldest entries
 *    (healing), then up to S of the entries that it sent (swapping), and then random entries.
 * 4. Additions to the paper: removing a peer that does not reply, joining, healing after a
 *    partition, and the use of a member list.
 *
 * Guarantee: `sample` returns peers of the current view. Over time every live node appears, and
 * departed nodes disappear. The options determine how quickly and how evenly.
 *
 *     config.ts                the options, and the presets such as Cyclon and Newscast
 *     aged-view.ts             the entries and their ages
 *     ../overlay/contacts.ts   probes the contact nodes and lost peers
 *     wire.ts                  the messages
 *
 * @see Jelasity, Voulgaris, Guerraoui, Kermarrec, van Steen 2007; Voulgaris, Gavidia, van Steen
 * 2005 (Cyclon); Jelasity, Kowalczyk, van Steen 2003 (Newscast); docs/protocols/peer-sampling.md
 * @module
 */
import {
  checkParts,
  earlier,
  later,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Address,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { ProbeReply } from "../overlay/probes.ts";
import { checkSelf, Contacts, hasName } from "../overlay/contacts.ts";
import type { Contact, RememberedPeer } from "../overlay/contacts.ts";
import { entryOf } from "../overlay/peer-entry.ts";
import type { PeerEntry } from "../overlay/peer-entry.ts";
import { Referrals } from "../overlay/probes.ts";
import { AgedView } from "./aged-view.ts";
import { resolvePeerSamplingConfig } from "./config.ts";
import type { PeerSamplingConfig, PeerSamplingOptions } from "./config.ts";
import { AGED_ENTRY, OLDEST, PEER_SAMPLING_CHANNEL, PEER_SAMPLING_MESSAGES } from "./wire.ts";
import type { AgedEntry, PeerSamplingMessage, SamplingReply, SamplingRequest } from "./wire.ts";

/** Options of `PeerSampling`. */
export interface PeerSamplingInit {
  /** This node's name and address. */
  readonly self: PeerEntry;
  readonly peers: Peers;
  readonly config?: PeerSamplingOptions;
  /**
   * Milliseconds between probes of contacts and lost peers, which heal the overlay after a
   * partition. With 0, there are no such probes, as in the paper.
   * @default 5000
   */
  readonly rejoinMs?: number;
  /** Whether a lost peer is known to have exited. @internal */
  readonly isGone?: (peer: PeerEntry) => boolean;
}

/**
 * Joins the overlay. The contacts fill the view, and the first 16 contacts refill it whenever it is
 * empty.
 */
export interface PeerSamplingCommand {
  readonly type: "join";
  readonly contacts: readonly Contact[];
}

type Effects = TenantEffects<PeerSamplingMessage>;

/** The name of the tenant. */
export const PEER_SAMPLING = "peerSampling";
/**
 * The maximum number of requests that a node answers between two of its own exchanges; on average,
 * one request arrives in that time. Further requests are not answered (`tooManyRequests`). The
 * limit is high so that one contact can serve many concurrent joins.
 */
const MAX_REQUESTS = 256;
/**
 * The maximum size, in bytes, of the entries in a message, so that the message fits into
 * memberlist's 1400 bytes with headers and encryption. Further entries are left out.
 */
const MAX_ENTRIES_BYTES = 1280;
const NUMBERS = 4_294_967_296;

const WIRE: TenantWire<PeerSamplingMessage> = {
  channel: PEER_SAMPLING_CHANNEL,
  messages: PEER_SAMPLING_MESSAGES,
};

interface Offer {
  readonly entries: readonly AgedEntry[];
  readonly sent: readonly PeerId[];
}

const NOTHING: Offer = { entries: [], sent: [] };

/** An exchange that this node has started, and that awaits its reply. */
interface Pending {
  readonly peer: PeerId;
  /**
   * A copy of the peer's name and address, because the peer may be removed from the view and the
   * peer table before the exchange ends.
   */
  readonly entry: PeerEntry;
  readonly number: number;
  readonly sent: readonly PeerId[];
  readonly endsAt: Instant;
}

export class PeerSampling implements Tenant<PeerSamplingMessage, PeerSamplingCommand>, PeerSampler {
  readonly name: string = PEER_SAMPLING;
  readonly wire: TenantWire<PeerSamplingMessage> = wiring(WIRE);
  readonly #self: AgedEntry;
  readonly #peers: Peers;
  readonly #config: PeerSamplingConfig;
  protected readonly view: AgedView;
  private readonly contacts: Contacts;
  private readonly referrals: Referrals;
  private pending: Pending | undefined;
  private nextAt: Instant = NEVER;
  /** The number of requests answered since this node's last exchange. */
  private requests = 0;
  /** True between a join and the immediate exchange that follows it. */
  private isJoining = false;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(init: PeerSamplingInit) {
    const { self, peers, config, rejoinMs, isGone } = checkParts(init, {
      config: true,
      rejoinMs: true,
      isGone: true,
    });
    checkSelf(self);
    this.#self = { name: self.name, address: self.address, age: 0 };
    this.#peers = peers;
    this.#config = resolvePeerSamplingConfig(config);
    this.contacts = new Contacts(self, peers, rejoinMs, isGone);
    this.referrals = new Referrals(self);
    this.view = new AgedView(this.#config, peers);
  }

  get deadline(): Instant {
    const { endsAt = NEVER } = this.pending ?? {};
    return earlier(earlier(this.nextAt, endsAt), this.contacts.deadline);
  }

  /** The number of peers in the view. */
  get size(): number {
    return this.view.size;
  }

  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    return this.view.sample(count, except, rng);
  }

  /** The view, in no particular order. */
  get members(): readonly PeerId[] {
    return this.view.members;
  }

  /** The age of a peer's entry, counted in exchanges. The peer must be in the view. */
  ageOf(peer: PeerId): number {
    return this.view.ageOf(peer);
  }

  /** When another node last probed this node. @internal */
  get probedAt(): number {
    return this.referrals.probedAt;
  }

  /** All known peers outside the view. @internal */
  get remembered(): RememberedPeer[] {
    return this.contacts.remembered;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<PeerSamplingMessage, PeerSamplingCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        if (input.message.type === "probe") {
          return effects.sendTo(
            input.from,
            this.referrals.answer(input.message, now, rng),
            "alone",
          );
        }
        if (input.message.type === "probeReply")
          return this.#onProbeReply(input.message, now, effects);
        if (input.message.type === "sampleReply") return this.#onReply(input.message, rng, effects);
        return this.#onRequest(input.message, input.from, input.peer, rng, effects);
      case "timeout":
        if (this.pending !== undefined && now >= this.pending.endsAt) this.#giveUp(now, rng);
        this.contacts.onTimeout(this.view.size === 0, now, rng, effects);
        if (now >= this.nextAt) this.#exchange(now, rng, effects);
        return;
      case "signal":
        return this.#onSignal(input.signal);
      case "command":
        return this.#onContacts(input.command.contacts, now, rng, effects);
      case "start":
        // A random offset keeps nodes that start together from exchanging at the same time.
        this.nextAt = later(now, rng.unit() * this.#config.intervalMs);
        return;
      default:
        // Peer sampling uses no links, streams or piggybacked gossip.
        return;
    }
  }

  // 1. Active thread

  /** Starts a cycle: selects a peer of the view, and sends it a request. */
  #exchange(now: Instant, rng: Rng, effects: Effects): void {
    const view = this.view;
    const { peerSelection, propagation, replacesTarget, intervalMs, timeoutMs } = this.#config;
    // A random offset keeps nodes that join together from exchanging at the same time.
    const sooner = this.isJoining ? rng.unit() * (intervalMs - timeoutMs) : 0;
    this.nextAt = later(now, intervalMs - sooner);
    this.isJoining = false;
    this.requests = 0;
    if (view.size === 0) this.#add(this.contacts.named, OLDEST);
    if (view.size === 0) return this.contacts.retrySoon(now);
    const peer = peerSelection === "tail" ? view.oldest() : view.any(rng);
    const entry = entryOf(peer, this.#peers);
    if (replacesTarget) view.delete(peer);
    const { entries, sent } = propagation === "pull" ? NOTHING : this.#offer(true, rng);
    const number = rng.below(NUMBERS);
    this.pending = { peer, entry, number, sent, endsAt: later(now, timeoutMs) };
    const wants = propagation !== "push";
    effects.send(peer, { type: "sampleRequest", number, wants, entries });
  }

  #onReply({ number, entries }: SamplingReply, rng: Rng, effects: Effects): void {
    const pending = this.pending;
    if (pending?.number !== number) return effects.drop("lateReply");
    this.pending = undefined;
    this.#merge(entries, pending.sent, rng, effects);
    this.view.increaseAge();
  }

  // 2. Passive thread

  #onRequest(
    { number, wants, entries }: SamplingRequest,
    from: Address,
    peer: PeerId,
    rng: Rng,
    effects: Effects,
  ): void {
    if (this.requests >= MAX_REQUESTS) return effects.drop("tooManyRequests");
    // The request is from this node, sent to another of its addresses. Without an answer, that
    // address leaves the view.
    if (entries[0]?.name === this.#self.name) return effects.drop("ownRequest");
    this.requests++;
    const { answersWithSelf, agesWhenAsked } = this.#config;
    const { entries: given, sent } = wants ? this.#offer(answersWithSelf, rng) : NOTHING;
    const reply: SamplingReply = { type: "sampleReply", number, entries: given };
    if (peer === NO_PEER) effects.sendTo(from, reply, "alone");
    else effects.send(peer, reply);
    this.#merge(entries, sent, rng, effects);
    if (agesWhenAsked) this.view.increaseAge();
  }

  // 3. View selection

  /**
   * Selects the entries to send, as many as fit into a packet. This node's own entry comes first.
   */
  #offer(withSelf: boolean, rng: Rng): Offer {
    const view = this.view;
    const count = this.#config.exchangeSize - (withSelf ? 1 : 0);
    view.arrange(rng);
    const entries = view.entries(count);
    if (withSelf) entries.unshift(this.#self);
    const fit = fitting(entries);
    return { entries: fit, sent: view.members.slice(0, fit.length - (withSelf ? 1 : 0)) };
  }

  /** Adds the received entries, and shrinks the view to `viewSize` (see `AgedView.merge`). */
  #merge(entries: readonly AgedEntry[], sent: readonly PeerId[], rng: Rng, effects: Effects): void {
    const { exchangeSize } = this.#config;
    const isTooLong = entries.length > exchangeSize;
    if (isTooLong) effects.drop("tooManyEntries");
    const taken = isTooLong ? entries.slice(0, exchangeSize) : entries;
    const repeated = this.view.merge(taken, this.#self, sent, rng);
    if (repeated > 0) effects.drop("repeatedAddress");
  }

  // 4. Additions to the paper

  /**
   * Ends an exchange that has timed out. The peer stays in the view if this node's timer fired
   * late, because the answer may have arrived without being read yet.
   */
  #giveUp(now: Instant, rng: Rng): void {
    const { peer, entry, endsAt } = this.pending as Pending;
    const { removesSilent, timeoutMs } = this.#config;
    this.pending = undefined;
    this.view.increaseAge();
    if (now - endsAt > timeoutMs / 2) return;
    this.contacts.lose(entry, now, rng);
    if (removesSilent) this.view.delete(peer);
  }

  /**
   * Adds the contacts of a `join` command. A contact may be dead, so it gets the maximum age, which
   * exceeds any `maxAge` after one exchange. A contact with `expects` has just answered, and so
   * gets the age 0.
   */
  #onContacts(contacts: readonly Contact[], now: Instant, rng: Rng, effects: Effects): void {
    this.contacts.set(contacts, now, rng, effects);
    const haveAnswered = contacts.every(({ expects }) => expects !== undefined);
    this.#join(contacts.filter(hasName), haveAnswered ? 0 : OLDEST, now);
  }

  /** Adds the contacts. A node whose view was empty starts an exchange immediately. */
  #join(contacts: readonly PeerEntry[], age: number, now: Instant): void {
    const wasEmpty = this.view.size === 0;
    this.#add(contacts, age);
    if (!wasEmpty || this.view.size === 0) return;
    this.isJoining = true;
    this.nextAt = earlier(this.nextAt, now);
  }

  /**
   * Adds one peer to the view. A referral is preferred, so that a contact does not end up in all
   * views.
   */
  #onProbeReply(reply: ProbeReply, now: Instant, effects: Effects): void {
    const outcome = this.contacts.onReply(reply, effects);
    if (outcome === undefined) return;
    const { view } = this;
    const { sender, referrals, isBusy } = reply;
    if (view.size === 0) return this.#join(isBusy ? [...referrals, sender] : [sender], 0, now);
    const entry = outcome === "found" && !isBusy ? sender : (referrals[0] ?? sender);
    if (view.isFull && !view.hasAddress(entry.address)) view.delete(view.oldest());
    this.#add([entry], 0);
  }

  /** Adds peers until the view is full. */
  #add(entries: readonly PeerEntry[], age: number): void {
    for (const { name, address } of entries) {
      if (this.view.isFull) return;
      if (name === this.#self.name || address === this.#self.address) continue;
      if (this.view.hasAddress(address)) continue;
      const peer = this.#peers.intern(name, address);
      this.view.add(peer, age);
      this.#peers.release(peer);
    }
  }

  /**
   * With a member list, live members fill free slots, and departed members are removed from the
   * view.
   */
  #onSignal(signal: NodeSignal): void {
    const peers = this.#peers;
    switch (signal.type) {
      case "peerUp":
      case "channelsLearnt":
        if (!peers.understands(signal.peer, PEER_SAMPLING_CHANNEL)) return;
        return this.#add([entryOf(signal.peer, peers)], 0);
      case "peerDown":
        return this.view.delete(signal.peer);
      default:
    }
  }
}

/**
 * Returns the leading entries that fit into a packet. Short names always fit, and are not measured.
 */
function fitting(entries: AgedEntry[]): AgedEntry[] {
  let max = 0;
  for (const { name } of entries) max += UTF8_BYTES * name.length + ENTRY_BYTES;
  if (max <= MAX_ENTRIES_BYTES) return entries;
  let bytes = 0;
  const end = entries.findIndex((entry) => {
    bytes += AGED_ENTRY.sizeOf(entry);
    return bytes > MAX_ENTRIES_BYTES;
  });
  return end < 0 ? entries : entries.slice(0, end);
}

/** The maximum number of UTF-8 bytes for one UTF-16 code unit. */
const UTF8_BYTES = 3;
/** The maximum encoded size of an entry without its name. */
const ENTRY_BYTES = 26;
