/**
 * Anti-entropy for broadcasts: nodes compare their logs of recent publications, and send each other
 * the missing publications.
 *
 *     every intervalMs:   digest ──▶ one peer        what the initiator has received recently
 *                         ◀── delta                  what the initiator lacks
 *                         ◀── digest                 only if the peer lacks publications too
 *                         delta ──▶
 *     on a new link:      digest ──▶  ◀── digest     sent concurrently, answered on the link
 *
 * Guarantee: every connected node eventually gets each publication that is in the log of a peer
 * which its sampler can choose. The log holds the latest publications up to `maxCount` and
 * `maxBytes`, and nodes that join later receive these too. The order is not guaranteed; use
 * `Ordered` for that.
 *
 * `Repaired` wraps any broadcast protocol and shares its channel:
 * `new Repaired(new RumorMongering(…), …)`. The inner protocol delivers the missing publications
 * and spreads them in its own way. Publications that fit into a few packets use datagrams, and
 * larger amounts use a temporary link. Publications of the last two seconds are omitted, because
 * they are still in flight and would arrive twice.
 * @see Demers et al. 1987, sections 1.3 and 1.5: anti-entropy as a backup, with a list of recent
 * updates
 * @module
 */
import {
  earlier,
  invariant,
  later,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Instant,
  Message,
  MessageType,
  NodeEvent,
  NodeSignal,
  PeerId,
  PeerSampler,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { InterceptedEffects } from "../broadcast/intercepted-effects.ts";
import { MAX_HOPS } from "../broadcast/publication.ts";
import type { Delivered, FetchedPublication, PublishCommand } from "../broadcast/publication.ts";
import { resolveRepairConfig } from "./config.ts";
import type { RepairOptions } from "./config.ts";
import { DeltaSender, IN_FLIGHT_MS, OVERHEAD_BYTES } from "./delta-sender.ts";
import { RecentLog } from "./recent-log.ts";
import type { LogDigest } from "./recent-log.ts";
import { MAX_DIGESTED, repairWire } from "./wire.ts";
import type { RepairDelta, RepairDigest, RepairMessage } from "./wire.ts";

/**
 * The number of digests that a node answers between two of its own digests. Further digests are not
 * answered (`tooManyDigests`). On average, one digest arrives in that time.
 */
const MAX_DIGESTS = 16;
/** The maximum size of a digest on a link, which is about the size of `MAX_DIGESTED` origins. */
const LINKED_DIGEST_BYTES: number = 16 << 10;
/**
 * How long a node waits for the digest of its first neighbour. A neighbour without the option
 * `overlay` does not send this digest.
 */
const HANDSHAKE_TIMEOUT_MS = 100;

export class Repaired<M extends Message> implements Broadcaster<M | RepairMessage> {
  readonly name: string;
  readonly wire: TenantWire<M | RepairMessage>;
  private readonly inner: Broadcaster<M>;
  readonly #sampler: PeerSampler;
  readonly #overlay: string | undefined;
  readonly #intervalMs: number;
  readonly #packetBytes: number;
  /** The log of the latest delivered publications. */
  readonly log: RecentLog;
  readonly #intercepted: InterceptedEffects<M>;
  /** The effects and the time of the input that is being handled. */
  #effects: TenantEffects<M | RepairMessage> | undefined;
  #now: Instant = NEVER;
  private at: Instant = NEVER;
  private answers = 0;
  /** The time at which the node stops waiting for the digest of its first neighbour. */
  private handshakeEndsAt: Instant = NEVER;
  private hasHandshake = false;
  private readonly deltas: DeltaSender;

  constructor(inner: Broadcaster<M>, options: RepairOptions) {
    const { sampler, overlay, ...config } = options;
    const { intervalMs, packetBytes, ...limits } = resolveRepairConfig(config);
    const { channel, messages } = inner.wire;
    invariant(channel !== undefined, "only a tenant with its own channel letter can be repaired");
    const { digest, delta } = repairWire(channel);
    const all = [...messages, digest, delta] as readonly MessageType<M | RepairMessage>[];
    this.name = inner.name;
    this.wire = wiring({ ...inner.wire, messages: all });
    this.inner = inner;
    this.#sampler = sampler;
    this.#overlay = overlay;
    this.#intervalMs = intervalMs;
    this.#packetBytes = packetBytes;
    this.log = new RecentLog(limits);
    inner.consult?.((id) => this.log.lacks(id));
    this.deltas = new DeltaSender(this.log, packetBytes);
    this.#intercepted = new InterceptedEffects<M>((event) => this.#onEvent(event));
  }

  get deadline(): Instant {
    const handshakeEndsAt = this.hasHandshake ? NEVER : this.handshakeEndsAt;
    return earlier(this.inner.deadline, earlier(this.at, handshakeEndsAt));
  }

  /**
   * Whether the node has learned which sequence numbers it used before a restart. It does not
   * publish until then.
   */
  get knowsOwnSequence(): boolean {
    return this.hasHandshake;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  acceptFetched(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<M | RepairMessage>,
  ): boolean {
    return this.inner.acceptFetched(publication, hops, now, this.#intercept(now, effects));
  }

  handle(
    input: TenantInput<M | RepairMessage, PublishCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<M | RepairMessage>,
  ): void {
    if (input.type === "message" && isRepair(input.message)) {
      return this.#onRepair(input.message, input.peer, now, effects);
    }
    const inner = input as TenantInput<M, PublishCommand>;
    this.inner.handle(inner, now, rng, this.#intercept(now, effects));
    if (this.at === NEVER && this.#needsTimer) {
      this.at = later(now, 1 + rng.below(this.#intervalMs));
    }
    switch (input.type) {
      case "timeout":
        return this.#onTimeout(now, rng, effects);
      case "signal":
        return this.#onSignal(input.signal, effects);
      case "linkUp":
      case "linkFree":
        return this.deltas.sendQueued(input.peer, now, effects);
      case "linkDown":
        return this.deltas.linkDown(input.peer, now, effects);
      default:
        return;
    }
  }

  /**
   * With an overlay, a signal announces the first neighbour, so the timer can wait for it. Other
   * samplers gain peers without any input to this protocol.
   */
  get #needsTimer(): boolean {
    return this.#overlay === undefined || this.#sampler.size > 0;
  }

  #intercept(now: Instant, effects: TenantEffects<M | RepairMessage>): TenantEffects<M> {
    this.#now = now;
    this.#effects = effects;
    return this.#intercepted.to(effects);
  }

  #onEvent(event: NodeEvent): void {
    if (event.type === "delivered") {
      const publication = event as Delivered;
      const { hops, ageMs = 0 } = publication;
      this.log.add(publication, hops, this.#now, later(this.#now, -ageMs));
    }
    this.#effects?.notify(event);
  }

  #onSignal(signal: NodeSignal, effects: TenantEffects<RepairMessage>): void {
    if (signal.type !== "neighbourUp" || signal.overlay !== this.#overlay) return;
    if (this.handshakeEndsAt === NEVER)
      this.handshakeEndsAt = later(this.#now, HANDSHAKE_TIMEOUT_MS);
    const { complete, origins } = this.#digest(LINKED_DIGEST_BYTES);
    const { peer } = signal;
    effects.sendLinked(peer, { type: "digest", asks: false, complete, origins, isNew: true });
  }

  #endHandshake(effects: TenantEffects<RepairMessage>): void {
    if (this.hasHandshake) return;
    this.hasHandshake = true;
    effects.notify({ type: "greeted" });
  }

  #onTimeout(now: Instant, rng: Rng, effects: TenantEffects<RepairMessage>): void {
    if (now >= this.handshakeEndsAt) this.#endHandshake(effects);
    if (now < this.at) return;
    this.at = this.#needsTimer ? later(now, this.#intervalMs) : NEVER;
    this.answers = 0;
    for (const peer of this.#sampler.sample(1, NO_PEER, rng)) this.#compare(peer, true, effects);
  }

  #compare(peer: PeerId, asks: boolean, effects: TenantEffects<RepairMessage>): void {
    const { complete, origins } = this.#digest(this.#packetBytes - OVERHEAD_BYTES);
    effects.send(peer, { type: "digest", asks, complete, origins, isNew: false });
  }

  #digest(maxBytes: number): LogDigest {
    const { complete, origins } = this.log.digest(maxBytes);
    const listed = origins.slice(0, MAX_DIGESTED);
    return { complete: complete && listed.length === origins.length, origins: listed };
  }

  #onRepair(
    message: RepairMessage,
    from: PeerId,
    now: Instant,
    effects: TenantEffects<M | RepairMessage>,
  ): void {
    if (from === NO_PEER) return effects.drop("stranger");
    if (message.type === "digest") this.#onDigest(message, from, now, effects);
    else this.#onDelta(message, from, now, effects);
  }

  #onDigest(
    digest: RepairDigest,
    from: PeerId,
    now: Instant,
    effects: TenantEffects<RepairMessage>,
  ): void {
    if (++this.answers > MAX_DIGESTS) return effects.drop("tooManyDigests");
    if (digest.isNew) {
      for (const { origin, epoch, floor, ranges } of digest.origins) {
        this.inner.resume?.({ origin, epoch, number: Math.max(floor, ranges.at(-1) ?? 0) });
      }
      this.#endHandshake(effects);
      return this.deltas.sendRecent(digest, from, now, effects);
    }
    this.deltas.sendMissing(digest, from, now, effects);
    if (!digest.asks || !this.log.isBehind(digest)) return;
    const request = this.log.request(digest, this.#packetBytes - OVERHEAD_BYTES);
    effects.send(from, { type: "digest", asks: false, ...request, isNew: false });
  }

  #onDelta(
    { more, publications }: RepairDelta,
    from: PeerId,
    now: Instant,
    effects: TenantEffects<M | RepairMessage>,
  ): void {
    let gained = false;
    for (const { hops: hopsToSender, ageMs = IN_FLIGHT_MS, ...rest } of publications) {
      if (this.log.has(rest)) continue;
      const publication: FetchedPublication = { ...rest, ageMs };
      const hops = Math.min(hopsToSender + 1, MAX_HOPS);
      // Also log a publication that was delivered earlier and has been evicted since, so that peers
      // stop sending it.
      if (this.acceptFetched(publication, hops, now, effects)) {
        this.log.add(publication, hops, now, later(now, -ageMs));
      }
      gained ||= this.log.has(publication);
    }
    // Ask for more only if the delta contained something new. Otherwise, the remaining publications
    // wait for the next comparison.
    if (more && gained) this.#compare(from, false, effects);
  }
}

function isRepair(message: Message): message is RepairMessage {
  return message.type === "digest" || message.type === "delta";
}
