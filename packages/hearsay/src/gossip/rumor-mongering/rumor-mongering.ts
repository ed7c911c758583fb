/**
 * Rumor mongering: a node spreads a new publication to random peers, and stops when too many of
 * them already know it.
 *
 *     susceptible ── receives the rumor ──▶ infective ── loses interest ──▶ removed
 *                                           the rumor is "hot"              knows the rumor, but
 *                                                                           no longer sends it
 *
 * The class follows the order of the paper:
 *
 * 1. Infection (`#publish`, `#see`). A new rumor is delivered, and becomes hot.
 * 2. Spreading (`#onTimeout`, `#onRumors`). In each cycle, a node contacts `fanout` random peers:
 *
 *        push       rumors ──▶        ◀── feedback
 *        pull       ask ──▶           ◀── rumors              feedback ──▶
 *        pushpull   rumors, ask ──▶   ◀── rumors, feedback    feedback ──▶
 *
 * 3. Loss of interest (`#receive`, `#onFeedback`, `#losesInterest`). A contact is unnecessary if
 *    the peer already knew the rumor; with `blind`, every contact counts as unnecessary. A node
 *    stops after k unnecessary contacts (`counter`), or with probability 1/k at each of them
 *    (`coin`).
 * 4. Connection limit and hunting (`#accepts`, `#onRefuse`). A node may accept only a few contacts
 *    in a cycle, and a refused node then tries other peers.
 *
 * Guarantee: best effort. A rumor reaches nearly all nodes; a larger k misses fewer nodes, and
 * costs more messages. The order is not guaranteed, and nodes that join later receive nothing.
 * `Repaired` delivers the missed publications.
 *
 * Nodes can run in synchronous rounds or on their own clocks. The paper's state "at the start of
 * the cycle" is implemented as what a node knew before the current instant, so all events of a
 * synchronous round happen at the same instant.
 *
 *     hot-rumors.ts     the list of hot rumors, their expiry, and which of them fill a packet
 *     large-rumors.ts   a wrapper for payloads and backlogs that do not fit into a datagram
 *     id-blocks.ts      the bit vectors in which that wrapper announces a backlog
 *     wire.ts           the messages
 *
 * @see Demers et al. 1987, Epidemic algorithms for replicated database maintenance, section 1.4
 * @module
 */
import {
  checkParts,
  assertNever,
  later,
  NEVER,
  NO_PEER,
  ORIGIN_SILENT_MS,
  restoreState,
  saveState,
  wiring,
  stateClass,
} from "../../core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  PeerSampler,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { withTraceOf, delivered } from "../broadcast/publication.ts";
import type {
  FetchedPublication,
  Publication,
  PublicationId,
  PublishCommand,
  Stamped,
} from "../broadcast/publication.ts";
import { Publisher } from "../broadcast/publisher.ts";
import type { Sequencer } from "../broadcast/publisher.ts";
import { refuses } from "../broadcast/refusal.ts";
import { resolveRumorConfig } from "./config.ts";
import type { RumorConfig } from "./config.ts";
import { HotRumors } from "./hot-rumors.ts";
import type { HotRumor } from "./hot-rumors.ts";
import { PACKET_OVERHEAD, RUMOR_CHANNEL, RUMOR_MESSAGES, rumorSize, VERDICT } from "./wire.ts";
import type { Call, Rumor, RumorMessage, Rumors, Verdict } from "./wire.ts";

/** Options of `RumorMongering`. */
export interface RumorOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * The node's start time in seconds since 1970, which distinguishes its publications from those
   * before a restart.
   */
  readonly epoch: number;
  /** Chooses the peers to contact. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<RumorConfig>;
}

type Effects = TenantEffects<RumorMessage>;

/** Announces to a peer the rumors that did not fit into the packet of a contact. */
type Announce = (peer: PeerId, ids: readonly PublicationId[], effects: Effects) => void;

const WIRE: TenantWire<RumorMessage> = { channel: RUMOR_CHANNEL, messages: RUMOR_MESSAGES };
/**
 * The number of peers whose feedback on a rumor counts, namely the peers to which the rumor was
 * most recently sent. Other feedback is ignored (`notAsked`). With the default fanout of 1, the
 * limit covers many cycles.
 */
export const MAX_RECIPIENTS = 16;

/**
 * A copy of a hot rumor up to this age is treated as a duplicate without a lookup, because the
 * rumor's origin cannot have been forgotten yet.
 */
const RECENTLY_MS = ORIGIN_SILENT_MS / 4;

const NOTHING: readonly PublicationId[] = [];
const ASK: Rumors = { type: "rumors", asks: true, rumors: [] };
const CALL: Call = { type: "call" };
const ACCEPT: Call = { type: "accept" };
const REFUSE: Call = { type: "refuse" };

export class RumorMongering implements Broadcaster<RumorMessage> {
  readonly name: string = "rumor";
  readonly wire: TenantWire<RumorMessage> = wiring(WIRE);
  deadline: Instant = NEVER;
  readonly #config: RumorConfig;
  readonly #sampler: PeerSampler;
  #announce: Announce | undefined;
  private readonly publisher: Publisher;
  /**
   * These fields are allocated on first use, so that a node without rumors needs almost no memory.
   */
  private rumors: HotRumors | undefined;
  private recipients: PeerId[] | undefined;
  private connections: ConnectionLimit | undefined;
  /** The start of this node's current cycle. */
  private cycleAt: Instant = -Infinity as Instant;

  constructor(options: RumorOptions) {
    const { name, epoch, sampler, config } = checkParts(options, { config: true });
    this.#config = resolveRumorConfig(config);
    this.#sampler = sampler;
    this.publisher = new Publisher({ name, epoch, maxOrigins: this.#config.maxOrigins });
  }

  /** The rumors that this node still spreads. */
  get hot(): readonly Publication[] {
    return (this.rumors?.all ?? []).map(({ rumor }) => rumor);
  }

  /** The number of rumors that this node still spreads. */
  get hotCount(): number {
    return this.rumors?.size ?? 0;
  }

  /** Whether one of this node's own rumors has not yet been sent to any peer. @internal */
  get hasUnsent(): boolean {
    const { origin } = this.publisher.next;
    const isUnsent = ({ rumor, pushes }: HotRumor): boolean =>
      pushes === 0 && rumor.origin === origin;
    return this.rumors?.all.some(isUnsent) === true;
  }

  /** Whether this node has received the publication. */
  hasSeen(id: PublicationId): boolean {
    return this.publisher.hasSeen(id);
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  /** @internal */
  delegate(sequencer: Sequencer): void {
    this.publisher.delegate(sequencer);
  }

  /**
   * Sets the function that announces the hot rumors which do not fit into a packet, so that each
   * contact covers all hot rumors.
   * @internal
   */
  announceWith(announce: Announce): void {
    this.#announce = announce;
  }

  /** Counts a peer's feedback on announced rumors. @internal */
  countFeedback(isNamed: (id: PublicationId) => boolean, needed: boolean, rng: Rng): void {
    if (this.#config.response === "blind") return;
    for (const hot of this.rumors?.all ?? []) if (isNamed(hot.rumor)) this.#count(hot, needed, rng);
  }

  /**
   * Returns the hot rumors that match `isNamed`, in the form in which they would be sent.
   * @internal
   */
  select(isNamed: (id: PublicationId) => boolean, now: Instant): Rumor[] {
    const { rumors } = this;
    return (
      rumors?.all.filter((hot) => isNamed(hot.rumor)).map((hot) => rumors.outgoing(hot, now)) ?? []
    );
  }

  consult(isUndelivered: (id: PublicationId) => boolean): void {
    this.publisher.isUndelivered = isUndelivered;
  }

  handle(
    input: TenantInput<RumorMessage, PublishCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        // End a cycle that is due before handling the message, even if the timeout has not fired
        // yet.
        if (now >= this.deadline) this.#endCycle(now, rng);
        return this.#onMessage(input.message, input.peer, now, rng, effects);
      case "timeout":
        return this.#onTimeout(now, rng, effects);
      case "command":
        return this.#publish(input.command, now, effects);
      case "signal":
        return this.publisher.onSignal(input.signal);
      case "start":
        // A node that pulls starts at a random moment of a cycle, so that nodes which start
        // together do not pull at the same time.
        if (this.#config.direction !== "push") {
          this.deadline = later(now, 1 + rng.below(this.#config.intervalMs));
        }
        return;
      default:
        return;
    }
  }

  /** Like `acceptFetched`, but the publication is not spread. @internal */
  deliverOnly(publication: Publication, hops: number, now: Instant, effects: Effects): boolean {
    const sighting = this.publisher.see(publication, now);
    if (sighting === "new") effects.notify(delivered(publication, hops));
    else effects.drop(sighting);
    return this.publisher.hasSeen(publication);
  }

  /**
   * Delivers and spreads a publication that arrived outside this protocol, as if a peer had sent
   * it.
   */
  acceptFetched(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: Effects,
  ): boolean {
    const { topic, origin, epoch, number, payload, ageMs } = publication;
    const { stamp } = publication as Stamped;
    const rumor = { topic, origin, epoch, number, payload, ageMs, stamp, hops, counter: 0 };
    this.#see(rumor, now, effects);
    return this.publisher.hasSeen(rumor);
  }

  #onMessage(message: RumorMessage, from: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    switch (message.type) {
      case "rumors":
        return this.#onRumors(message, from, now, rng, effects);
      case "feedback":
        return this.#onFeedback(message.verdicts, from, rng, effects);
      case "call":
        if (from === NO_PEER) return effects.drop("stranger");
        return effects.send(from, this.#accepts(now) ? ACCEPT : REFUSE);
      case "accept":
        if (this.connections?.answers(from) !== true) return effects.drop("notCalled");
        return this.#sendRumors(from, now, rng, effects);
      case "refuse":
        return this.#onRefuse(from, now, rng, effects);
      default:
        assertNever(message);
    }
  }

  // 1. Infection

  #publish(command: PublishCommand, now: Instant, effects: Effects): void {
    const { topic, payload, trace } = command;
    const bytes = rumorSize({ ...this.publisher.next, topic, payload, hops: 0, counter: 0, trace });
    if (refuses(command, !this.#fits(bytes) && "rumorTooLarge", effects)) return;
    this.#learn(withTraceOf(command, this.publisher.publish(command, now)), 0, bytes, now, effects);
  }

  /** Returns whether the rumor is new. If so, this node begins to spread it. */
  #see(rumor: Rumor, now: Instant, effects: Effects): boolean {
    const sighting = this.publisher.see(rumor, now);
    if (sighting !== "new") {
      effects.drop(sighting);
      return false;
    }
    const bytes = rumorSize(rumor);
    if (this.#fits(bytes)) this.#learn(rumor, rumor.hops, bytes, now, effects);
    else effects.drop("rumorTooLarge");
    return true;
  }

  /** Delivers a publication locally, and spreads it from the next cycle on. */
  #learn(
    publication: Publication,
    hops: number,
    bytes: number,
    now: Instant,
    effects: Effects,
  ): void {
    effects.notify(delivered(publication, hops));
    this.rumors ??= new HotRumors(this.#config);
    if (!this.rumors.add(publication, hops, bytes, now)) effects.drop("tooManyRumors");
    if (this.deadline === NEVER) this.deadline = later(now, this.#config.intervalMs);
  }

  #fits(bytes: number): boolean {
    return PACKET_OVERHEAD + bytes <= this.#config.packetBytes;
  }

  // 2. Spreading: push, pull and push-pull

  /** Starts a cycle. With `push`, the timer stops while no rumor is hot. */
  #onTimeout(now: Instant, rng: Rng, effects: Effects): void {
    if (now < this.deadline) return;
    this.#endCycle(now, rng);
    const { direction, fanout, intervalMs } = this.#config;
    if (direction === "push" && this.hotCount === 0) {
      this.deadline = NEVER;
      return;
    }
    this.deadline = later(now, intervalMs);
    if (this.#isLimited) (this.connections ??= new ConnectionLimit(this.#config)).begin();
    for (const peer of this.#sampler.sample(fanout, NO_PEER, rng)) {
      this.#contact(peer, now, rng, effects);
    }
  }

  /**
   * Contacts a peer. With a connection limit, the node first asks for permission, so that it sends
   * no rumors to a peer that refuses. A pull needs no permission.
   */
  #contact(peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    if (!this.#isLimited) return this.#sendRumors(peer, now, rng, effects);
    this.connections?.calls(peer);
    effects.send(peer, this.#config.direction === "pull" ? ASK : CALL);
  }

  #sendRumors(peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    const { direction } = this.#config;
    if (direction === "pull") return effects.send(peer, ASK);
    const asks = direction === "pushpull";
    if (!this.#share(peer, asks, NOTHING, now, rng, effects) && asks) effects.send(peer, ASK);
  }

  /**
   * Sends a packet of hot rumors, and announces the rest. Returns false if there is nothing to
   * send.
   */
  #share(
    peer: PeerId,
    asks: boolean,
    received: readonly PublicationId[],
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): boolean {
    const packet = this.#packet(peer, asks, received, now, rng);
    if (packet === undefined) return false;
    effects.send(peer, packet);
    if (this.#announce === undefined) return true;
    const backlog = this.rumors?.backlog([...received, ...packet.rumors], now) ?? [];
    if (backlog.length > 0)
      this.#announce(
        peer,
        backlog.map(({ rumor }) => rumor),
        effects,
      );
    if (this.#config.response === "blind") for (const hot of backlog) this.#count(hot, false, rng);
    return true;
  }

  /**
   * Builds the packet for a peer. With `blind`, sending a rumor counts as an unnecessary contact.
   */
  #packet(
    peer: PeerId,
    asks: boolean,
    received: readonly PublicationId[],
    now: Instant,
    rng: Rng,
  ): Rumors | undefined {
    const hot = this.rumors;
    const packet = hot?.packet(asks, received, now);
    if (hot === undefined || packet === undefined) return undefined;
    if (this.#config.response === "feedback") {
      if (this.recipients === undefined) this.recipients = [peer];
      else if (this.recipients.push(peer) > MAX_RECIPIENTS) this.recipients.shift();
      return packet;
    }
    for (const rumor of packet.rumors) {
      const sent = hot.find(rumor);
      if (sent !== undefined) this.#count(sent, false, rng);
    }
    return packet;
  }

  /** Accepts pushed rumors, answers a pull, and sends feedback. */
  #onRumors(
    { asks, rumors }: Rumors,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const verdicts: Verdict[] = [];
    for (const rumor of rumors) {
      const { origin, epoch, number } = rumor;
      const verdict = this.#receive(rumor, now, rng, effects);
      verdicts.push({ origin, epoch, number, verdict });
    }
    const { response, direction } = this.#config;
    // The rumors of an unknown peer are accepted, but the peer cannot be answered.
    if (from === NO_PEER) return effects.drop("stranger");
    if (asks) {
      // With `pull`, no `call` message precedes the request, so the connection limit is checked
      // here.
      if (direction === "pull" && !this.#accepts(now)) return effects.send(from, REFUSE);
      this.#share(from, false, rumors, now, rng, effects);
    }
    if (response === "feedback" && verdicts.length > 0) {
      effects.send(from, { type: "feedback", verdicts });
    }
  }

  // 3. Loss of interest: blind or feedback, counter or coin

  /** Accepts one rumor. Returns the feedback: whether this node needed the rumor. */
  #receive(rumor: Rumor, now: Instant, rng: Rng, effects: Effects): number {
    const hot = this.rumors;
    const known = hot?.find(rumor);
    // A hot rumor has already been received, so it needs no further duplicate check.
    if (known !== undefined && now - known.learntAt < RECENTLY_MS) effects.drop("repeated");
    else if (this.#see(rumor, now, effects)) return VERDICT.needed;
    if (hot === undefined || known === undefined) return VERDICT.needless;
    if (!hot.isOld(known, now)) return VERDICT.needed;
    const { direction, minimization } = this.#config;
    // With push-pull, the contact was unnecessary for both nodes.
    if (direction !== "pushpull") return VERDICT.needless;
    const { counter } = known;
    if (!minimization || counter <= rumor.counter) this.#count(known, false, rng);
    return minimization && counter < rumor.counter ? VERDICT.excused : VERDICT.needless;
  }

  #onFeedback(verdicts: readonly Verdict[], from: PeerId, rng: Rng, effects: Effects): void {
    const hot = this.rumors;
    const place = this.recipients?.indexOf(from) ?? -1;
    if (hot === undefined || place < 0) return effects.drop("notAsked");
    this.recipients?.splice(place, 1);
    for (const verdict of verdicts) {
      const known = verdict.verdict === VERDICT.excused ? undefined : hot.find(verdict);
      if (known !== undefined) this.#count(known, verdict.verdict === VERDICT.needed, rng);
    }
  }

  /** Records a contact. It is evaluated at the end of the cycle, or immediately with `atOnce`. */
  #count(hot: HotRumor, needed: boolean, rng: Rng): void {
    if (needed) hot.needed = true;
    else hot.needless = true;
    if (this.#config.judged === "atOnce" && this.#losesInterest(hot, rng)) this.rumors?.remove(hot);
  }

  #endCycle(now: Instant, rng: Rng): void {
    if (this.cycleAt === now) return;
    this.cycleAt = now;
    this.rumors?.endCycle(now, (hot) => this.#losesInterest(hot, rng));
  }

  /**
   * Evaluates the recorded contacts of a rumor. Returns whether the node stops spreading the rumor.
   */
  #losesInterest(hot: HotRumor, rng: Rng): boolean {
    const { needed, needless } = hot;
    if (!needed && !needless) return false;
    hot.needed = false;
    hot.needless = false;
    const { interest, k, resetOnNeed } = this.#config;
    if (needed && resetOnNeed) {
      hot.counter = 0;
      return false;
    }
    if (!needless || k === Infinity) return false;
    if (interest === "coin") return rng.below(k) === 0;
    return ++hot.counter >= k;
  }

  // 4. Connection limit and hunting

  get #isLimited(): boolean {
    return this.#config.connectionLimit !== Infinity;
  }

  #accepts(now: Instant): boolean {
    if (!this.#isLimited) return true;
    return (this.connections ??= new ConnectionLimit(this.#config)).accept(now);
  }

  /** Hunting: tries another peer, up to `huntLimit` times in a cycle. */
  #onRefuse(from: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    if (this.connections?.answers(from) !== true) return effects.drop("notCalled");
    if (!this.connections.mayHunt()) return;
    for (const peer of this.#sampler.sample(1, from, rng)) this.#contact(peer, now, rng, effects);
  }
}

/**
 * Counts the contacts that a node accepts in a cycle, and tracks its own requests for a contact.
 */
class ConnectionLimit {
  static {
    stateClass("ConnectionLimit", this);
  }

  private readonly config: RumorConfig;
  private since = -Infinity as Instant;
  private accepted = 0;
  /** The peers that have not yet answered a `call` message. */
  private called: PeerId[] = [];
  private hunts = 0;

  constructor(config: RumorConfig) {
    this.config = config;
  }

  /** Accepts a contact if the limit allows it. A cycle begins with its first accepted contact. */
  accept(now: Instant): boolean {
    const { intervalMs, connectionLimit } = this.config;
    if (now - this.since >= intervalMs) {
      this.since = now;
      this.accepted = 0;
    }
    if (this.accepted >= connectionLimit) return false;
    this.accepted++;
    return true;
  }

  /** Starts this node's own cycle, and abandons the unanswered calls. */
  begin(): void {
    this.called = [];
    this.hunts = this.config.huntLimit;
  }

  calls(peer: PeerId): void {
    this.called.push(peer);
  }

  /** Ends the pending call to `peer`. Returns false if no call was pending. */
  answers(peer: PeerId): boolean {
    const index = this.called.indexOf(peer);
    if (index < 0) return false;
    this.called.splice(index, 1);
    return true;
  }

  /** Uses one of this cycle's retries. Returns false if none is left. */
  mayHunt(): boolean {
    return this.hunts-- > 0;
  }
}
