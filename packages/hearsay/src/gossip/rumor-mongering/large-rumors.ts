/**
 * Rumor mongering for payloads that do not fit into a datagram. The rumor spreads without its
 * payload, and each receiver requests the payload, which is sent on a short-lived link.
 *
 *     08 72 06 [[[origin, epoch, number], …]]                                want   in a datagram
 *     08 72 07 [origin, epoch, number, topic, hops, payload, stamp?, age?]   body   on a link
 *
 * A node spreads a large rumor only when it has the payload, and normally receives the payload
 * once.
 *
 * If many more rumors are hot than fit into a packet, the sender also announces the ids of the
 * remaining rumors. The two responses serve as the feedback of the paper.
 *
 *     08 72 08 [[block, …]]     announce   in a datagram, like its responses
 *     08 72 09 [[block, …]]     needless   the receiver has these rumors
 *     08 72 0a [[block, …]]     needed     the receiver lacks these rumors; their bodies follow
 *
 * The guarantee is the same as for `RumorMongering`.
 * @module
 */
import {
  checkParts,
  later,
  LazyMap,
  NO_PEER,
  RESPONSE_MS,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Instant,
  NodeEvent,
  PathQueries,
  PeerId,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
  MessageType,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { InterceptedEffects } from "../broadcast/intercepted-effects.ts";
import {
  keyOf,
  ageSince,
  MAX_HOPS,
  PUBLICATION_FIELDS,
  PUBLICATION_ID_FIELDS,
  STAMP,
} from "../broadcast/publication.ts";
import type {
  Delivered,
  FetchedPublication,
  PublicationId,
  PublishCommand,
  Stamped,
  Publication,
} from "../broadcast/publication.ts";
import type { Sequencer } from "../broadcast/publisher.ts";
import { maxLinkedPayload, refuses } from "../broadcast/refusal.ts";
import { resolveRumorConfig } from "./config.ts";
import type { RumorConfig } from "./config.ts";
import { idBlocksOf, ID_BLOCK, idsOf, includesId, inPackets } from "./id-blocks.ts";
import type { IdBlock } from "./id-blocks.ts";
import { MAX_RECIPIENTS, RumorMongering } from "./rumor-mongering.ts";
import type { RumorOptions } from "./rumor-mongering.ts";
import type { Rumor, RumorMessage, Rumors } from "./wire.ts";
import { channelMessage, list, optional, record, uint32 } from "../../core/codec/index.ts";
import { KeptPublications } from "../broadcast/kept.ts";
import { MAX_RUMORS, RUMOR_CHANNEL } from "./wire.ts";

/** Options of `LargeRumors`. */
export interface LargeRumorsOptions extends RumorOptions {
  /** The composition's `maxFrameBytes`, which limits the size of a payload. @default 1 MiB */
  readonly frameBytes?: number;
}

type LargeRumorMessage = RumorMessage | TransferMessage;
type Input = TenantInput<LargeRumorMessage, PublishCommand>;
type Effects = TenantEffects<LargeRumorMessage>;

/**
 * An empty payload in a rumor tells the receiver to request the real payload, which may itself be
 * empty.
 */
const OMITTED = new Uint8Array(0);
/** The space reserved in a packet for an origin, a topic and a few numbers. */
const PACKET_MARGIN_BYTES = 320;
/**
 * The number of datagrams with rumor ids in one contact. Further rumors are announced in a later
 * cycle.
 */
const MAX_ID_PACKETS = 8;

/** Rumor mongering that sends large payloads and backlogs on links. Use it on every node. */
export class LargeRumors implements Broadcaster<LargeRumorMessage> {
  readonly name: string = "rumor";
  readonly wire: TenantWire<LargeRumorMessage>;
  private readonly inner: RumorMongering;
  private readonly transfers: Transfers;
  /** The time after which each requested payload may be requested again, ordered by that time. */
  private readonly requested = new LazyMap<string, Instant>();
  /** The peers that most recently got an announcement. Only their feedback counts. */
  private readonly recipients: PeerId[] = [];
  readonly #config: RumorConfig;
  readonly #maxPayloadBytes: number;

  constructor(options: LargeRumorsOptions) {
    const { frameBytes, ...rumors } = checkParts(options, { frameBytes: true, config: true });
    this.#config = resolveRumorConfig(options.config);
    this.#maxPayloadBytes = maxLinkedPayload(frameBytes);
    this.inner = new RumorMongering(rumors);
    this.inner.announceWith((peer, ids, effects) => {
      if (this.recipients.push(peer) > MAX_RECIPIENTS) this.recipients.shift();
      this.#sendIds("announce", ids, peer, effects);
    });
    this.transfers = new Transfers(this.#config.maxHot);
    const { wire } = this.inner;
    this.wire = wiring({ ...wire, messages: [...wire.messages, ...transferMessages()] });
  }

  get deadline(): Instant {
    return this.inner.deadline;
  }

  /** The number of rumors that this node still spreads. */
  get hotCount(): number {
    return this.inner.hotCount;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  /** @internal */
  delegate(sequencer: Sequencer): void {
    this.inner.delegate(sequencer);
  }

  consult(isUndelivered: (id: PublicationId) => boolean): void {
    this.inner.consult(isUndelivered);
  }

  acceptFetched(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: Effects,
  ): boolean {
    const { payload = OMITTED } = publication;
    this.requested.delete(keyOf(publication));
    // Do not spread a repaired publication that has no stamp. Its rumor would carry no age, so the
    // publication would look new.
    if (publication.ageMs !== undefined && (publication as Stamped).stamp === undefined)
      return this.inner.deliverOnly(publication, hops, now, effects);
    const rumor = { ...publication, payload: this.#inRumor(payload) };
    return this.inner.acceptFetched(rumor, hops, now, this.#delivering(payload, now, effects));
  }

  handle(input: Input, now: Instant, rng: Rng, effects: Effects): void {
    switch (input.type) {
      case "command":
        return this.#publish(input.command, now, rng, effects);
      case "message":
        return this.#onMessage(input, now, rng, effects);
      case "linkUp":
      case "linkFree":
        return this.transfers.sendQueued(input.peer, now, effects);
      case "linkDown":
        return this.transfers.linkDown(input.peer);
      default:
        return this.inner.handle(input, now, rng, effects);
    }
  }

  #publish(given: PublishCommand, now: Instant, rng: Rng, effects: Effects): void {
    const { payload } = given;
    if (refuses(given, payload.length > this.#maxPayloadBytes && "payloadTooLarge", effects))
      return;
    const command = { ...given, payload: this.#inRumor(payload) };
    this.inner.handle(
      { type: "command", command },
      now,
      rng,
      this.#delivering(payload, now, effects),
    );
  }

  #onMessage(
    input: Extract<Input, { type: "message" }>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { from, peer, carrier } = input;
    let { message } = input;
    if (peer === NO_PEER) return effects.drop("stranger");
    if (message.type === "want") return this.transfers.onWant(message.ids, peer, effects);
    if (message.type === "body")
      return void this.acceptFetched(message, message.hops, now, effects);
    if (message.type === "announce") return this.#onAnnounce(message, peer, now, effects);
    if ("blocks" in message) return this.#onAnswer(message, peer, now, rng, effects);
    if (message.type === "rumors") message = this.#requestOmitted(message, peer, now, effects);
    this.inner.handle({ type: "message", message, from, peer, carrier }, now, rng, effects);
  }

  #onAnnounce({ blocks }: Ids, from: PeerId, now: Instant, effects: Effects): void {
    const seen: PublicationId[] = [];
    const unseen: PublicationId[] = [];
    for (const id of idsOf(blocks)) (this.inner.hasSeen(id) ? seen : unseen).push(id);
    this.#sendIds("needed", this.#request(unseen, now, effects), from, effects);
    if (this.#config.response === "feedback") this.#sendIds("needless", seen, from, effects);
  }

  #onAnswer({ type, blocks }: Ids, from: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    const isNamed = (id: PublicationId): boolean => includesId(blocks, id);
    if (type === "needed") {
      for (const rumor of this.inner.select(isNamed, now)) this.transfers.keepSmall(rumor, now);
      this.transfers.onWant(idsOf(blocks), from, effects);
    }
    if (this.recipients.includes(from)) this.inner.countFeedback(isNamed, type === "needed", rng);
    else effects.drop("notAsked");
  }

  #sendIds(type: Ids["type"], ids: readonly PublicationId[], to: PeerId, effects: Effects): void {
    const packets = inPackets(idBlocksOf(ids), this.#config.packetBytes);
    for (const blocks of packets.slice(0, MAX_ID_PACKETS)) effects.send(to, { type, blocks });
  }

  /** Requests the payloads of new large rumors, and returns the message without these rumors. */
  #requestOmitted(message: Rumors, from: PeerId, now: Instant, effects: Effects): Rumors {
    const omitted = message.rumors.filter((one) => isOmitted(one) && !this.inner.hasSeen(one));
    const ids = this.#request(omitted, now, effects);
    if (omitted.length === 0) return message;
    if (ids.length > 0) effects.send(from, { type: "want", ids });
    return { ...message, rumors: message.rumors.filter((one) => !omitted.includes(one)) };
  }

  /**
   * Returns the ids that are not already requested from another peer, and marks them as requested.
   */
  #request(
    unseen: readonly PublicationId[],
    now: Instant,
    effects: Effects & PathQueries,
  ): PublicationId[] {
    for (const [key, until] of this.requested) {
      // A payload that is still arriving is not requested again.
      if (until > now || effects.isReceiving?.() === true) break;
      this.requested.delete(key);
    }
    const ids: PublicationId[] = [];
    for (const { origin, epoch, number } of unseen) {
      const id = { origin, epoch, number };
      const key = keyOf(id);
      if (this.requested.has(key) || this.requested.size >= this.#config.maxHot) continue;
      this.requested.set(key, later(now, RESPONSE_MS));
      ids.push(id);
    }
    return ids;
  }

  /**
   * Returns the payload to embed in a rumor, or `OMITTED`. A cycle sends only one packet to a peer,
   * so one payload must not fill the whole packet.
   */
  #inRumor(payload: Uint8Array): Uint8Array {
    return 2 * payload.length <= this.#config.packetBytes - PACKET_MARGIN_BYTES ? payload : OMITTED;
  }

  /** Returns effects that put the real payload into the events of the inner protocol. */
  #delivering(payload: Uint8Array, now: Instant, effects: Effects): TenantEffects<RumorMessage> {
    return new InterceptedEffects<RumorMessage>((event: NodeEvent) => {
      if (event.type !== "delivered") return effects.notify({ ...event, bytes: payload.length });
      const whole = { ...(event as Delivered), payload };
      if (this.#inRumor(payload).length === 0) this.transfers.keep(whole, now);
      effects.notify(whole);
    }).to(effects);
  }
}

function isOmitted({ payload = OMITTED }: Rumor): boolean {
  return payload.length === 0;
}

interface Ids {
  readonly type: "announce" | "needless" | "needed";
  readonly blocks: readonly IdBlock[];
}

interface Want {
  readonly type: "want";
  readonly ids: readonly PublicationId[];
}

interface Body extends Publication, Stamped {
  readonly type: "body";
  readonly hops: number;
  /** The time since publication, with the same meaning as `Rumor.ageMs`. */
  readonly ageMs?: number | undefined;
}

type TransferMessage = Want | Body | Ids;

function transferMessages(): readonly MessageType<TransferMessage>[] {
  const ids = list(record<PublicationId>(PUBLICATION_ID_FIELDS), MAX_RUMORS);
  const blocks = list(ID_BLOCK, MAX_RUMORS);
  return [
    channelMessage<Want>(RUMOR_CHANNEL, 6, "want", { ids }),
    channelMessage<Body>(
      RUMOR_CHANNEL,
      7,
      "body",
      { ...PUBLICATION_FIELDS, stamp: STAMP, ageMs: optional(uint32()) },
      undefined,
      2,
    ),
    channelMessage<Ids>(RUMOR_CHANNEL, 8, "announce", { blocks }),
    channelMessage<Ids>(RUMOR_CHANNEL, 9, "needless", { blocks }),
    channelMessage<Ids>(RUMOR_CHANNEL, 10, "needed", { blocks }),
  ];
}

/**
 * The number of peers to which a node sends large rumors concurrently. Further requests are dropped
 * (`tooManyTransfers`).
 */
const MAX_TRANSFERS = 16;
/**
 * The total size of the large rumors that a node keeps in order to answer requests. Beyond the
 * limit, the oldest rumor is removed.
 */
const MAX_LARGE_RUMOR_BYTES: number = 16 << 20;
/** The number of bytes written to a link before waiting for it to drain (back-pressure). */
const WINDOW_BYTES: number = 256 << 10;

/** Stores the payloads of large rumors, and sends them to the peers that request them. */
class Transfers {
  private readonly kept: KeptPublications<Body>;
  private readonly queued = new LazyMap<PeerId, PublicationId[]>();
  readonly #maxQueued: number;

  constructor(maxKept: number) {
    this.#maxQueued = Math.max(maxKept, MAX_RUMORS);
    this.kept = new KeptPublications(maxKept, MAX_LARGE_RUMOR_BYTES);
  }

  keep(publication: Delivered & Stamped, now: Instant): void {
    const { origin, epoch, number, topic, hops, payload, stamp, ageMs = 0 } = publication;
    const next = Math.min(hops + 1, MAX_HOPS);
    const body: Body = { type: "body", origin, epoch, number, topic, hops: next, payload, stamp };
    this.kept.add(body, later(now, -ageMs));
  }

  /**
   * Stores a requested rumor that embeds its payload, because the rumor may stop being hot before
   * the link opens.
   */
  keepSmall(rumor: Rumor, now: Instant): void {
    if (isOmitted(rumor) || this.kept.get(rumor) !== undefined) return;
    const { origin, epoch, number, topic, hops, payload, stamp, ageMs = 0 } = rumor;
    const body: Body = { type: "body", origin, epoch, number, topic, hops, payload, stamp };
    this.kept.add(body, later(now, -ageMs));
  }

  onWant(ids: readonly PublicationId[], peer: PeerId, effects: Effects): void {
    const held = ids.filter((id) => this.kept.get(id) !== undefined);
    if (held.length === 0) return effects.drop("wantOfUnknown");
    const queue = this.queued.get(peer);
    const isFull =
      queue === undefined ? this.queued.size >= MAX_TRANSFERS : queue.length >= this.#maxQueued;
    if (isFull) return effects.drop("tooManyTransfers");
    if (queue !== undefined) return void this.queued.set(peer, queue.concat(held));
    this.queued.set(peer, held);
    effects.link(peer);
  }

  /** Sends the next queued payloads, when the link has opened or drained. */
  sendQueued(peer: PeerId, now: Instant, effects: Effects): void {
    const queue = this.queued.get(peer);
    if (queue === undefined) return;
    for (let bytes = 0; bytes < WINDOW_BYTES && queue.length > 0;) {
      const kept = this.kept.get(queue.shift() as PublicationId);
      if (kept === undefined) continue;
      const { publication: body, since } = kept;
      const ageMs = body.stamp === undefined ? undefined : ageSince(since, now);
      effects.sendLinked(peer, { ...body, ageMs });
      bytes += body.payload?.length ?? 0;
    }
    if (queue.length > 0) return effects.awaitLink(peer);
    this.queued.delete(peer);
    effects.unlink(peer);
  }

  /** Discards the peer's queue. The peer repeats its request when it next receives the rumor. */
  linkDown(peer: PeerId): void {
    this.queued.delete(peer);
  }
}
