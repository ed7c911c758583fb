/**
 * Keeps delayed messages out of the topics that want no history.
 *
 * Invariant: a stamp can delay a message, but only an age can withhold it from a topic.
 *
 * An age omits the time that the message has waited in a stalled connection, on any hop. The stamp
 * shows the wait, but proves nothing, because the publisher's clock may be behind. If only the stamp
 * places a message before its topic's start, the node logs and relays the message as usual, but
 * delivers it only after the publisher has told its age, or has failed to do so.
 *
 *     askAge: the oldest doubtful message ──▶
 *                                         ◀── age: the number, stamp and age of that message
 * @see docs/protocols/reliable-broadcast.md#topics-without-history
 * @module
 */
import { LazyMap, NO_PEER, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { ageSince, storedSizeOf } from "../broadcast/publication.ts";
import type { Delivered, Stamped } from "../broadcast/publication.ts";
import { nameOfOrigin } from "../broadcast/run-origin.ts";
import { entryOf } from "../overlay/index.ts";
import type { PeerEntry } from "../overlay/index.ts";
import type { KnownPeers } from "../peer-finder/index.ts";
import type { RepairConfig } from "../repair/config.ts";
import { TICK_MS } from "./cluster-clock.ts";
import type { RepairContext, RepairState } from "./context.ts";
import { span } from "./number-ranges.ts";
import { publisherKey } from "./publisher-record.ts";
import type { PublisherId } from "./publisher-record.ts";
import type { Age, AskAge } from "./wire.ts";

/** The time before which a topic wants no messages, and what the cluster clock showed then. */
export interface TopicStart {
  readonly at: number;
  readonly stamp: number;
}

export type TopicStarts = (topic: string) => TopicStart | undefined;

interface Copy {
  readonly message: Delivered;
  readonly stamp: number;
  /** The latest time at which the message can have been published. */
  since: number;
}

/** The doubtful copies of one publisher. */
interface Doubt extends PublisherId {
  readonly copies: Copy[];
  readonly beganAt: Instant;
  /** The peer that sent the first copy. It is asked if the publisher is unknown or gone. */
  readonly sender: PeerEntry | undefined;
  /** The peer that is being dialed or asked, or `NO_PEER`. */
  witness: PeerId;
  /** The ticket of the open question, or 0. */
  ticket: number;
  /** The number of the message that the question names. */
  asked: number;
  askedAt: Instant;
}

/** `history: false` may replay one second. The remainder covers the error of the cluster clock. */
const MARGIN_MS = 750;
/** A clock is assumed to gain at most this share of the time that passes. */
const MAX_DRIFT = 0.5;
const PATIENCE_MS = 10 * RESPONSE_MS;
/** The first release that reads `askAge`. */
const FIRST_RELEASE = 10;
const LAST_NUMBER = 0xffff_ffff;

export class DoubtfulCopies {
  startOf: TopicStarts = () => undefined;
  readonly #shared: RepairState;
  readonly #known: KnownPeers;
  readonly #config: RepairConfig;
  /** The doubts by publisher. Together, their copies have the same limits as the log. */
  private readonly doubts = new LazyMap<string, Doubt>();
  private count = 0;
  private bytes = 0;
  private tickets = 0;

  constructor(shared: RepairState, known: KnownPeers, config: RepairConfig) {
    this.#shared = shared;
    this.#known = known;
    this.#config = config;
  }

  isAsking(peer: PeerId): boolean {
    for (const { witness } of this.doubts.values()) if (witness === peer) return true;
    return false;
  }

  /** Holds a message back if it is new to its topic by its age, but history by its stamp. */
  holds(message: Delivered & Stamped, from: PeerId, context: RepairContext): boolean {
    const { origin, epoch, topic, payload, stamp, ageMs = 0 } = message;
    const { now } = context;
    const start = this.startOf(topic);
    if (start === undefined || stamp === undefined) return false;
    if (now - ageMs < start.at || stamp >= this.#doubtfulBefore(start, now)) return false;
    const bytes = this.bytes + storedSizeOf(payload);
    if (this.count >= this.#config.maxCount || bytes > this.#config.maxBytes) return false;
    this.count++;
    this.bytes = bytes;
    const own = { ...message, payload: new Uint8Array(payload) };
    const copy = { message: own, stamp, since: now - ageMs };
    const key = publisherKey(origin, epoch);
    const earlier = this.doubts.get(key);
    if (earlier !== undefined) {
      earlier.copies.push(copy);
      return true;
    }
    const sender = from === NO_PEER ? undefined : entryOf(from, this.#shared.peers);
    const question = { witness: NO_PEER, ticket: 0, asked: 0, askedAt: now };
    const doubt = { origin, epoch, copies: [copy], beganAt: now, sender, ...question };
    this.doubts.set(key, doubt);
    this.#dial(doubt, context);
    return true;
  }

  onLinkUp(peer: PeerId, context: RepairContext): void {
    for (const doubt of this.doubts.values())
      if (doubt.witness === peer && doubt.ticket === 0) this.#ask(doubt, context);
  }

  onLinkDown(peer: PeerId): void {
    for (const doubt of this.doubts.values()) {
      if (doubt.witness !== peer) continue;
      doubt.witness = NO_PEER;
      doubt.ticket = 0;
    }
  }

  onAge(answer: Age, peer: PeerId, context: RepairContext): void {
    const { now, effects } = context;
    const doubt = this.doubts.get(publisherKey(answer.origin, answer.epoch));
    if (doubt?.witness !== peer || doubt.ticket !== answer.ticket) return effects.drop("lateReply");
    if (answer.number === 0) return this.#release(doubt, context);
    for (const copy of doubt.copies) {
      // A clock only jumps forward, so two stamps never understate the time between two messages.
      const ticks = copy.message.number <= answer.number ? 0 : copy.stamp - answer.stamp + 1;
      copy.since = Math.min(copy.since, now - answer.ageMs + Math.max(0, ticks) * TICK_MS);
    }
    // If a prompt answer leaves its own message new, the later messages are new too. A late answer
    // may have stalled itself.
    const oldest = this.#oldestNew(doubt);
    const isPrompt = now - doubt.askedAt <= RESPONSE_MS;
    if (isPrompt && oldest === doubt.asked) this.#release(doubt, context);
    else this.#ask(doubt, context);
  }

  /** Dials again after a failure, and delivers the copies for which no answer has come in time. */
  sweep(context: RepairContext): void {
    for (const doubt of this.doubts.values()) {
      if (context.now - doubt.beganAt >= PATIENCE_MS) this.#release(doubt, context);
      else if (doubt.witness === NO_PEER) this.#dial(doubt, context);
    }
  }

  /**
   * A jump of the clock since the start counts only as far as drift cannot explain it. A publisher
   * whose clock runs fast overstates ages, so its new messages must not become doubtful.
   */
  #doubtfulBefore({ at, stamp }: TopicStart, now: Instant): number {
    const jumped = this.#shared.clock.stampAt(at - MAX_DRIFT * (now - at));
    return Math.max(stamp, jumped) - MARGIN_MS / TICK_MS;
  }

  #dial(doubt: Doubt, context: RepairContext): void {
    const { links, peers } = this.#shared;
    // The name of a node without the option `name` is its origin.
    const names = new Set([doubt.origin, nameOfOrigin(doubt.origin)]);
    const entry = this.#known.running.find(({ name }) => names.has(name)) ?? doubt.sender;
    if (entry === undefined) return this.#release(doubt, context);
    const peer = (doubt.witness = peers.intern(entry.name, entry.address));
    if (links.isUp(peer)) this.#ask(doubt, context);
    else links.open(peer, context.now, context.effects);
    peers.release(peer);
  }

  #ask(doubt: Doubt, context: RepairContext): void {
    const { origin, epoch, witness } = doubt;
    const number = this.#oldestNew(doubt);
    if (number === Infinity || this.#shared.peers.releaseOf(witness) < FIRST_RELEASE)
      return this.#release(doubt, context);
    const ticket = (doubt.ticket = ++this.tickets);
    doubt.asked = number;
    doubt.askedAt = context.now;
    context.effects.sendLinked(witness, { type: "askAge", ticket, origin, epoch, number });
  }

  /** Returns the lowest number among the copies that may still be new, or `Infinity`. */
  #oldestNew({ copies }: Doubt): number {
    let oldest = Infinity;
    for (const { message, since } of copies) {
      const start = this.startOf(message.topic);
      if (start !== undefined && since >= start.at) oldest = Math.min(oldest, message.number);
    }
    return oldest;
  }

  /** Delivers the copies with their best known ages, by which their topics filter them. */
  #release({ origin, epoch, copies }: Doubt, { now, effects }: RepairContext): void {
    this.doubts.delete(publisherKey(origin, epoch));
    for (const { message, since } of copies) {
      this.count--;
      this.bytes -= storedSizeOf(message.payload);
      const aged: Delivered = { ...message, ageMs: ageSince(since as Instant, now) };
      effects.notify(aged);
    }
  }
}

/** Answers with the message in question or, if the log has evicted it, with the next message. */
export function ageOf(question: AskAge, { log }: RepairState, now: Instant): Age {
  const { ticket, origin, epoch } = question;
  const [entry] = log.find(origin, epoch)?.entries(span(question.number, LAST_NUMBER)) ?? [];
  const { number = 0, stamp = 0, since = now } = entry ?? {};
  return { type: "age", ticket, origin, epoch, number, stamp, ageMs: ageSince(since, now) };
}
