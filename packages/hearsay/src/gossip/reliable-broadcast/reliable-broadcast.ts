/**
 * The broadcast of a gossip node. An inner protocol (Plumtree or rumor mongering) spreads the
 * messages, and this state machine makes it reliable, however long the cluster has been running.
 *
 *     on arrival    the log decides whether a message is new             message-log.ts
 *     each round    one peer gets a summary; if its own summary          summaries.ts
 *                   differs, both nodes compare ranges and fetch         comparison.ts
 *                   the messages that they lack                          uploads.ts
 *     on eviction   messages that no peer can send are reported as lost  losses.ts
 *     on publish    a peer confirms the message, and hands it over       hand-over.ts
 *                   when that peer closes                                obligations.ts
 *
 * Guarantee: no node delivers a message twice, and every connected node delivers each message that
 * a surviving node has, or reports its loss.
 * @see docs/protocols/reliable-broadcast.md
 * @module
 */
import {
  assertNever,
  earlier,
  invariant,
  later,
  NEVER,
  NO_PEER,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Carrier,
  Instant,
  Message,
  MessageType,
  NodeEvent,
  PeerId,
  Peers,
  Rng,
  Sighting,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { InterceptedEffects } from "../broadcast/intercepted-effects.ts";
import { ageSince, delivered, MAX_HOPS } from "../broadcast/publication.ts";
import type {
  Delivered,
  FetchedPublication,
  PublicationId,
  PublishCommand,
  Stamped,
} from "../broadcast/publication.ts";
import type { Sequencer } from "../broadcast/publisher.ts";
import { entryOf } from "../overlay/index.ts";
import type { RepairConfig } from "../repair/config.ts";
import { IN_FLIGHT_MS } from "../repair/delta-sender.ts";
import { QuietRounds } from "../repair/quiet-rounds.ts";
import type { ClockLag } from "./clock-lags.ts";
import { ClusterClock, LEAST_LAG_TICKS, TICK_MS } from "./cluster-clock.ts";
import { Comparisons, differencesTo } from "./comparison.ts";
import type { PacedBroadcast, RepairContext, RepairState } from "./context.ts";
import { ageOf, DoubtfulCopies } from "./doubtful-copies.ts";
import type { TopicStarts } from "./doubtful-copies.ts";
import { markOf } from "./eviction-marks.ts";
import { HandOverSearch } from "./hand-over.ts";
import type { HandOverOptions } from "./hand-over.ts";
import { LinkLeases } from "./link-leases.ts";
import { Losses } from "./losses.ts";
import { messageOf } from "./log-entry.ts";
import type { LoggedMessage } from "./log-entry.ts";
import { MessageLog } from "./message-log.ts";
import { highestOf, span } from "./number-ranges.ts";
import { Obligations } from "./obligations.ts";
import { PROCESS_EPOCH } from "./publisher-record.ts";
import type { PublisherRecord } from "./publisher-record.ts";
import { SummaryExchange } from "./summaries.ts";
import { Uploads } from "./uploads.ts";
import { reliableMessages } from "./wire.ts";
import type { ReliableMessage, SummaryMessage } from "./wire.ts";

export interface ReliableBroadcastOptions extends HandOverOptions {
  /** The origin id of this process, which is unique. */
  readonly origin: string;
  readonly peers: Peers;
  /** The name of an overlay of links. Without an overlay, summaries are sent as datagrams. */
  readonly overlay: string | undefined;
  /** The inner protocol, if it can pace its links. */
  readonly paced?: PacedBroadcast;
  readonly repair: RepairConfig;
  /** The composition's `maxFrameBytes`. */
  readonly frameBytes: number;
  readonly wallMs: number;
  readonly now: Instant;
}

export type ReliableCommand =
  | PublishCommand
  /**
   * Requests a confirmation, which results in the event `publicationsConfirmed` or `noPeerLeft`.
   * `isFlush` is set when a topic or the node is about to close.
   */
  | { readonly type: "confirm"; readonly isFlush: boolean }
  /**
   * Starts the shutdown, after which nothing is published. The event `handedOver` signals that the
   * node can exit.
   */
  | { readonly type: "close" }
  /**
   * A seed has answered with the time of its cluster clock. A seed that is not ready may know only
   * the time of its own host.
   */
  | {
      readonly type: "seedAnswered";
      readonly time: number;
      readonly askedAt: Instant;
      readonly isReady: boolean;
    };

type Inner = Broadcaster & { delegate(sequencer: Sequencer): void };
type Arrival = FetchedPublication & Stamped;

/**
 * The number of summary datagrams that a gossip node answers in one round of repair. Further
 * summaries are not answered (`tooManyDigests`). On average, one summary arrives per round.
 */
const MAX_SUMMARIES = 16;
/**
 * After this many rounds without a summary from an established peer, a node also sends its summary
 * to a seed.
 */
const ROUNDS_UNTIL_SEED = 4;
/** Larger repair messages would delay the other messages on their link. */
const PAGE_BYTES: number = 64 << 10;
/** The longest interval between two checks for losses, idle links and publishers to forget. */
const SWEEP_MS = 2000;

export class ReliableBroadcast implements Tenant<Message, ReliableCommand> {
  readonly name: string;
  readonly wire: TenantWire;
  readonly log: MessageLog;
  readonly clock: ClusterClock;
  readonly #handOver: HandOverSearch;
  readonly #options: ReliableBroadcastOptions;
  readonly #inner: Inner;
  readonly #innerEffects: LeasingEffects;
  readonly #ownTypes: ReadonlySet<string>;
  readonly #shared: RepairState;
  readonly #losses: Losses;
  readonly #comparisons: Comparisons;
  readonly #summaries: SummaryExchange;
  readonly #uploads: Uploads;
  readonly #doubtful: DoubtfulCopies;
  readonly #obligations: Obligations;
  /** The context of the input that is being handled. */
  #context!: RepairContext;
  /** The peer that has sent the input that is being handled, or `NO_PEER`. */
  #sender: PeerId = NO_PEER;
  /** The message that is currently being passed to the inner protocol for spreading. */
  #spreading: LoggedMessage | undefined;
  private roundAt: Instant = NEVER;
  private sweepAt: Instant = NEVER;
  private answers = 0;
  private roundsWithoutSummary = 0;
  /**
   * The backoff for idle rounds, which is used only with links. Datagrams can be lost, and rounds
   * over datagrams also heal partitions.
   */
  private readonly quiet: QuietRounds | undefined;
  /**
   * Whether the node has not yet contacted its cluster. Until it does, its messages are not sent,
   * so their stamps can still be corrected.
   */
  private isIsolated = true;

  constructor(inner: Inner, options: ReliableBroadcastOptions) {
    const { origin, peers, repair, frameBytes, wallMs, now } = options;
    const { channel, capabilities = [], messages } = inner.wire;
    invariant(channel !== undefined, "only a tenant with its own channel letter can be repaired");
    const own = reliableMessages(channel) as readonly MessageType[];
    this.name = inner.name;
    this.wire = wiring({
      channel,
      capabilities,
      messages: [...messages, ...own],
    });
    this.log = new MessageLog({ origin, epoch: PROCESS_EPOCH }, repair, now);
    this.clock = new ClusterClock(wallMs, now);
    const { log, clock } = this;
    const links = new LinkLeases();
    const pageBytes = Math.min(PAGE_BYTES, frameBytes / 2);
    const shared = { log, clock, links, peers, pageBytes, paced: options.paced };
    this.#options = options;
    this.#inner = inner;
    this.quiet = options.overlay === undefined ? undefined : new QuietRounds(now);
    this.#ownTypes = new Set(own.map(({ type }) => type));
    this.#shared = shared;
    this.#losses = new Losses(shared);
    this.#comparisons = new Comparisons(shared, this.#losses);
    this.#uploads = new Uploads(shared);
    this.#doubtful = new DoubtfulCopies(shared, options.known, repair);
    this.#obligations = new Obligations(shared, this.#losses);
    this.#summaries = new SummaryExchange(
      shared,
      this.#losses,
      this.#comparisons,
      this.#obligations,
      options.overlay !== undefined,
    );
    this.#handOver = new HandOverSearch(
      shared,
      options,
      this.#obligations,
      this.#losses,
      this.#summaries,
    );
    this.#innerEffects = new LeasingEffects(
      (event) => this.#onInnerEvent(event),
      (peer) => links.open(peer, this.#context.now, this.#context.effects),
    );
    inner.delegate(this.#sequencer());
  }

  get deadline(): Instant {
    const own = earlier(earlier(this.roundAt, this.sweepAt), this.#handOver.deadline);
    return earlier(this.#inner.deadline, own);
  }

  /** Whether the inner protocol has queued so many messages that a publisher should wait. */
  isWaitedFor(now: Instant): boolean {
    return this.#shared.paced?.isWaitedFor(now) === true;
  }

  /** Tells the protocol which topics want no history, and since when. */
  consult(startOf: TopicStarts): void {
    this.#doubtful.startOf = startOf;
  }

  handle(
    input: TenantInput<Message, ReliableCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects,
  ): void {
    const context: RepairContext = { now, rng, effects };
    const { links } = this.#shared;
    this.#context = context;
    this.#sender = input.type === "message" ? input.peer : NO_PEER;
    this.#innerEffects.to(effects);
    if (input.type === "command") return this.#onCommand(input.command, context);
    if (input.type === "message") {
      if (input.carrier === "link") links.renew(input.peer, now);
      if (input.peer !== NO_PEER) this.#onSignOfLife(input.peer, now);
      if (this.#ownTypes.has(input.message.type)) {
        return this.#onMessage(
          input.message as ReliableMessage,
          input.peer,
          input.carrier,
          context,
        );
      }
    }
    this.#inner.handle(input, now, rng, this.#innerEffects);
    switch (input.type) {
      case "start":
        // Start at a random time, so that nodes which start together do not compare at the same
        // time.
        this.roundAt = later(now, 1 + rng.below(this.#options.repair.intervalMs));
        this.sweepAt = earlier(this.roundAt, later(now, SWEEP_MS));
        return;
      case "message":
        if (input.message.type === "ack") this.#uploads.resume(input.peer, context);
        return;
      case "timeout":
        return this.#onTimeout(context);
      case "signal":
        if (!("overlay" in input.signal) || input.signal.overlay !== this.#options.overlay) return;
        this.quiet?.restart(now);
        if (input.signal.type === "neighbourUp") this.#onNeighbour(input.signal.peer, context);
        return;
      case "linkUp":
        links.onUp(input.peer, now);
        this.#onSignOfLife(input.peer, now);
        this.#handOver.onLinkUp(input.peer, context);
        this.#doubtful.onLinkUp(input.peer, context);
        return this.#comparisons.onLinkUp(input.peer, context);
      case "linkFree":
        links.renew(input.peer, now);
        return this.#uploads.resume(input.peer, context);
      case "linkDown":
        links.onDown(input.peer);
        this.#handOver.onLinkDown(input.peer, input.reason, context);
        this.#obligations.onLinkDown(input.peer);
        this.#uploads.onLinkDown(input.peer);
        this.#doubtful.onLinkDown(input.peer);
        return this.#comparisons.end(input.peer, context);
      default:
    }
  }

  #onSignOfLife(peer: PeerId, now: Instant): void {
    const { known, peers } = this.#options;
    known.onSignOfLife(entryOf(peer, peers), now);
  }

  #onCommand(command: ReliableCommand, context: RepairContext): void {
    switch (command.type) {
      case "publish":
        return this.#publish(command, context);
      case "confirm":
        return this.#handOver.hurry(command.isFlush, context);
      case "close":
        this.#obligations.phase = "closing";
        this.#comparisons.endAll();
        return this.#handOver.hurry(true, context);
      case "seedAnswered":
        this.#observe(command.time, context, command.askedAt);
        return command.isReady ? this.#meet(0, context) : undefined;
      default:
        assertNever(command);
    }
  }

  #onMessage(
    message: ReliableMessage,
    peer: PeerId,
    carrier: Carrier,
    context: RepairContext,
  ): void {
    const { effects } = context;
    if (peer === NO_PEER) return effects.drop("stranger");
    if (carrier === "datagram") {
      if (message.type !== "summary") return effects.drop("misplacedType");
      if (++this.answers > MAX_SUMMARIES) return effects.drop("tooManyDigests");
    }
    const isRoutine =
      message.type === "summary" &&
      !message.isFinal &&
      message.lostUntil === this.#losses.lostUntil;
    if (!isRoutine) this.quiet?.restart(context.now);
    switch (message.type) {
      case "summary":
        if (message.isPaced === true && carrier === "link") this.#shared.paced?.pace(peer);
        return this.#onSummary(message, peer, context);
      case "compare":
        return effects.sendLinked(peer, differencesTo(message, this.#shared));
      case "differences":
        return this.#comparisons.onDifferences(message, peer, context);
      case "fetch":
        // End the isolation first, because a stamp must not change once its message has been sent.
        this.#meet(0, context);
        return this.#uploads.onFetch(message, peer, context);
      case "fetched":
        for (const one of message.messages) this.#onFetched(one, one.hops + 1, context);
        if (message.isLast) this.#obligations.onFetched(message.ticket, peer, context);
        return this.#comparisons.onFetched(message.ticket, message.isLast, peer, context);
      case "offer":
        return this.#obligations.onOffer(message, peer, context);
      case "receipt":
        return this.#handOver.onReceipt(message, context);
      case "askAge":
        return effects.sendLinked(peer, ageOf(message, this.#shared, context.now));
      case "age":
        return this.#doubtful.onAge(message, peer, context);
      default:
        assertNever(message);
    }
  }

  #onSummary(summary: SummaryMessage, peer: PeerId, context: RepairContext): void {
    const { time, startStamp, lags = [] } = summary;
    const before = this.clock.lags;
    this.#meet(time, context);
    // Send the clock jump first, because the peer needs it to judge the age of evicted messages.
    if (this.clock.lags !== before)
      this.#summaries.begin(peer, context.now - IN_FLIGHT_MS, context);
    for (const lag of lags) this.#addLag(lag, context.now);
    if ((time - startStamp) * TICK_MS >= this.#options.repair.intervalMs) {
      this.roundsWithoutSummary = 0;
    }
    this.#summaries.onSummary(summary, peer, context);
  }

  #onTimeout(context: RepairContext): void {
    const { now, rng } = context;
    const { repair } = this.#options;
    if (now >= this.roundAt) {
      this.roundAt = later(now, repair.intervalMs);
      this.answers = 0;
      for (const peer of this.quiet?.begins(now) === false ? [] : this.#peerOfRound(rng)) {
        this.#summaries.begin(peer, now - IN_FLIGHT_MS, context);
      }
      if (++this.roundsWithoutSummary > ROUNDS_UNTIL_SEED) this.#compareWithSeed(context);
    }
    if (now >= this.sweepAt) this.#sweep(context);
    else if (now >= this.#handOver.deadline) this.#handOver.search(context);
  }

  /**
   * Picks the peer for this round, and avoids peers that are known to be gone. A view without links
   * keeps closed nodes for a while, and a round with a closed node repairs nothing.
   */
  #peerOfRound(rng: Rng): PeerId[] {
    const { view, peers, known } = this.#options;
    const mayRun = (peer: PeerId): boolean => !known.isGone(entryOf(peer, peers));
    const chosen = view.sample(1, NO_PEER, rng);
    if (chosen.every(mayRun)) return chosen;
    const other = view.sample(view.size, NO_PEER, rng).find(mayRun);
    // If all peers seem gone, try one anyway: a node with an explicit name may have restarted.
    return other === undefined ? chosen : [other];
  }

  /**
   * Sends a summary to a seed. Short-lived jobs can fill a view without links, so that nearly all
   * peers in the view have exited.
   */
  #compareWithSeed(context: RepairContext): void {
    const { overlay, peers, known } = this.#options;
    if (overlay !== undefined) return;
    const seeds = known.remembered.filter(({ isSeed }) => isSeed === true);
    const seed = seeds[context.rng.below(Math.max(1, seeds.length))];
    if (seed === undefined) return;
    const peer = peers.intern(seed.name, seed.address);
    this.#summaries.begin(peer, context.now - IN_FLIGHT_MS, context);
    peers.release(peer);
  }

  /** A new neighbour has missed the broadcasts in flight, so the comparison covers them too. */
  #onNeighbour(peer: PeerId, context: RepairContext): void {
    this.#onSignOfLife(peer, context.now);
    this.#handOver.onNeighbour(peer, context);
    this.#summaries.begin(peer, context.now, context);
  }

  #sweep(context: RepairContext): void {
    const { now, effects } = context;
    this.sweepAt = later(now, SWEEP_MS);
    this.#doubtful.sweep(context);
    this.#losses.reportDue(context);
    this.log.trim(now, this.#losses.pendingStamp);
    this.#obligations.expireForgotten();
    this.#comparisons.endAbandoned(context);
    this.#handOver.search(context);
    const isBusy = (peer: PeerId): boolean =>
      this.#comparisons.isRunning(peer) ||
      this.#uploads.isRunning(peer) ||
      this.#obligations.isFetching(peer) ||
      this.#handOver.isRunning(peer) ||
      this.#doubtful.isAsking(peer) ||
      effects.isReceiving?.(peer) === true;
    this.#shared.links.releaseIdle(now, isBusy, effects);
  }

  // Messages come from three sources: a local publish, the inner protocol, and a fetch.

  #publish({ topic, payload }: PublishCommand, context: RepairContext): void {
    const { own } = this.log;
    const { origin, epoch } = own;
    const stamp = Math.max(own.stamp, this.clock.stampAt(context.now));
    const number = highestOf(own.settled) + 1;
    // Wait for a seed's answer, because it contains the cluster's time. A message from another peer
    // may not.
    const { known } = this.#options;
    if (known.hasHadPeer && known.isReady) this.#meet(0, context);
    const entry = this.#deliver(
      own,
      delivered({ origin, epoch, number, topic, payload, stamp }, 0),
    );
    if (!this.isIsolated) this.#spread(entry, context);
  }

  /**
   * Called on contact with the cluster, whose clock may be ahead of this host's clock. The first
   * contact ends the isolation and spreads the recent messages that were held back.
   */
  #meet(time: number, context: RepairContext): void {
    this.#observe(time, context, context.now);
    if (!this.isIsolated) return;
    this.isIsolated = false;
    for (const entry of this.log.own.entries()) {
      if (context.now - entry.since < IN_FLIGHT_MS) this.#spread(messageOf(entry), context);
    }
  }

  #observe(time: number, { now }: RepairContext, askedAt: Instant | undefined): void {
    const jump = this.clock.observe(time, now, askedAt);
    if (this.isIsolated) return this.log.own.postpone(jump);
    if (jump < LEAST_LAG_TICKS) return;
    const stamp = Math.min(this.log.latestStamp, this.clock.stampAt(now) - jump);
    if (stamp > 0) this.#addLag({ stamp, ticks: jump }, now);
  }

  #addLag(lag: ClockLag, now: Instant): void {
    const { lags, startStamp } = this.clock;
    this.clock.addLag(lag, now);
    if (this.clock.lags !== lags) this.quiet?.restart(now);
    if (this.clock.startStamp === startStamp) return;
    // Reclassify the history, because some of it may have been published after the corrected start.
    for (const record of this.log.all) record.lastOfHistory = 0;
  }

  /** Makes the inner protocol use the log instead of its own numbering and duplicate detection. */
  #sequencer(): Sequencer {
    return {
      next: () => this.#spreading as LoggedMessage,
      has: (origin, epoch, number) => this.log.find(origin, epoch)?.has(number) === true,
      see: (arrival: PublicationId & Partial<Arrival>): Sighting => {
        if (this.#spreading !== undefined) return "new";
        const sighting = this.#classify(arrival);
        // A response to a request (which has an age) does not suggest a loss, because this node may
        // have received and forgotten the message.
        if (sighting === "tooManyOrigins" && arrival.ageMs === undefined) {
          this.#losses.suspect(this.#stampOf(arrival), arrival.origin, this.#context);
        }
        return sighting;
      },
    };
  }

  #classify(arrival: PublicationId & Partial<Arrival>): Sighting {
    const { log, clock } = this;
    const record = log.find(arrival.origin, arrival.epoch);
    if (record === log.own || arrival.number === 0 || record?.has(arrival.number))
      return "repeated";
    // A missing stamp is estimated from twice the age, because each hop understates the age.
    const stamp = arrival.stamp ?? clock.stampAt(this.#context.now - 2 * (arrival.ageMs ?? 0));
    return stamp > (record ?? log).horizon ? "new" : "tooManyOrigins";
  }

  #stampOf({ stamp, ageMs = 0 }: Partial<Arrival>): number {
    return stamp ?? this.clock.stampAt(this.#context.now - ageMs);
  }

  #isHistory(origin: string, stamp: number): boolean {
    return stamp < this.clock.startStamp && origin !== this.log.own.origin;
  }

  #onInnerEvent(event: NodeEvent): void {
    if (event.type !== "delivered") return this.#context.effects.notify(event);
    if (this.#spreading !== undefined) return;
    const message = event as Delivered;
    this.#deliver(this.log.open(message, this.#context.now), message);
  }

  #onFetched(
    message: Arrival & { readonly ageMs: number },
    hops: number,
    context: RepairContext,
  ): void {
    const { log } = this;
    const { origin, epoch, number, stamp } = message;
    const sighting = this.#classify(message);
    if (sighting !== "new") {
      context.effects.drop(sighting);
      if (sighting === "repeated" || stamp === undefined) return;
      const record = log.open({ origin, epoch }, context.now);
      return log.recall(record, span(number, number), [markOf(number, number, stamp)], context.now);
    }
    const record = log.open(message, context.now);
    const entry = this.#deliver(record, delivered(message, Math.min(hops, MAX_HOPS - 1)));
    // Rumor mongering has finished with an older message, so repair delivers it to the other nodes
    // too, and it is not spread again.
    const isSpreadable = this.#options.overlay !== undefined || message.ageMs < IN_FLIGHT_MS;
    if (isSpreadable && !this.#isHistory(origin, entry.stamp)) this.#spread(entry, context);
  }

  #deliver(record: PublisherRecord, message: Delivered & Stamped): LoggedMessage {
    const context = this.#context;
    const { now } = context;
    const { number, topic, payload, hops, ageMs = 0 } = message;
    const { origin, epoch } = record;
    const stamp = this.#stampOf(message);
    // Advance the clock to a future stamp. The sender may exit before it sends a summary, and no
    // comparison covers future stamps. An isolated node still places its start by a seed's answer
    // or a summary, because the message may be old, or come from a job with a fast clock.
    if (stamp > this.clock.stampAt(now + IN_FLIGHT_MS))
      this.#observe(stamp, context, this.isIsolated ? undefined : now);
    const isHistory = this.#isHistory(origin, stamp);
    if (isHistory) record.lastOfHistory = Math.max(record.lastOfHistory, number);
    else record.firstAfterStart = Math.min(record.firstAfterStart, number);
    if (stamp < this.clock.stampAt(now - IN_FLIGHT_MS)) this.#losses.delayedArrivalAt = now;
    // The history that a new node fetches must not evict messages published since its start.
    const rank = isHistory ? stamp : this.clock.stampAt(now);
    const since = later(now, -ageMs);
    const entry = { origin, epoch, number, topic, payload, hops, since, stamp };
    this.log.add(record, entry, rank, now);
    this.quiet?.restart(now);
    if (record === this.log.own || !this.#doubtful.holds(message, this.#sender, context))
      context.effects.notify(message);
    this.#losses.limitGaps(record, context);
    return entry;
  }

  #spread(entry: LoggedMessage, { now, rng }: RepairContext): void {
    const { origin, topic, payload = new Uint8Array(0), hops, since } = entry;
    const effects = this.#innerEffects;
    this.#spreading = entry;
    try {
      if (origin === this.log.own.origin) {
        const command = { type: "publish", topic, payload } as const;
        this.#inner.handle({ type: "command", command }, now, rng, effects);
      } else
        this.#inner.acceptFetched({ ...entry, ageMs: ageSince(since, now) }, hops, now, effects);
    } finally {
      this.#spreading = undefined;
    }
  }
}

/** Routes the link requests of the inner protocol to `LinkLeases`. */
class LeasingEffects extends InterceptedEffects<Message> {
  readonly #open: (peer: PeerId) => void;

  constructor(onEvent: (event: NodeEvent) => void, open: (peer: PeerId) => void) {
    super(onEvent);
    this.#open = open;
  }

  override link(peer: PeerId): void {
    this.#open(peer);
  }

  override unlink(): void {
    // Nothing to do: `LinkLeases` releases the link when it is idle.
  }
}
