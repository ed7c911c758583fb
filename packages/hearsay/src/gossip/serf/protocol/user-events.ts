/**
 * Delivers each user event once on this node, and forwards it. The forwarding depends on the source
 * of the event:
 *
 *     the application, or gossip      this node multicasts the event
 *     a multicast                     the event is already being forwarded along the tree
 *     a state exchange, or a digest   members that lack the event find out through digests
 *
 * Digests detect lost events:
 *
 *     a ── digest: times 40 to 44 have 7 3 · 9 1 ─▶ b     b lacks 41, and a lacks 42
 *     a ◀── event 42 ─────────────────────────────── b
 *     a ◀── digest: 7 · 5 9 1 ────────────────────── b
 *     a ── event 41 ──────────────────────────────▶ b
 *
 * After it receives events, a node compares digests with a few members, one in each round. Together
 * with the tree, this is Bimodal Multicast: nearly all events arrive immediately, and the rest
 * within a few rounds.
 * @see Birman et al. 1999, "Bimodal Multicast"
 * @module
 */
import { later, NEVER, NO_PEER, ROUND_TRIP_MS } from "../../../core/kernel/index.ts";
import type { Instant, PeerId, Rng, TenantEffects } from "../../../core/kernel/index.ts";
import type { SerfCommand } from "./commands.ts";
import { LamportClock } from "./lamport-clock.ts";
import { encodeSpreadMessage, MAX_DIGEST_TIMES } from "./multicast-wire.ts";
import type { Digest, LayerMessage } from "./multicast-wire.ts";
import { fits } from "./outcomes.ts";
import { SeenBuffer } from "./seen-buffer.ts";
import { SHARED_EVENT_TIMES } from "./shared-state.ts";
import type { EventSlot } from "./shared-state.ts";
import type { Spreader } from "./spreader.ts";
import { payloadOf, USER_EVENT } from "./wire.ts";
import type { UserEvent } from "./wire.ts";

/**
 * The interval between two digest rounds. A shorter interval repairs sooner, but sends more
 * digests.
 */
const ROUND_MS = ROUND_TRIP_MS;

/**
 * The number of rounds after its arrival in which digests cover an event. More rounds miss fewer
 * events, but send more digests.
 */
const ROUNDS = 6;

/**
 * The number of packets with events that answer one digest. The limit bounds the burst, and later
 * rounds send the remaining events.
 */
const MAX_ANSWER_PACKETS = 8;

/**
 * This many bytes of new events in one packet trigger a ping to the sender, because half a packet
 * suggests that more events are queued.
 */
const FETCH_THRESHOLD_BYTES = 700;

type Effects = TenantEffects<LayerMessage>;

export class UserEvents {
  readonly clock: LamportClock = new LamportClock();
  readonly #maxBytes: number;
  readonly #spreader: Spreader;
  private readonly seen = new SeenBuffer<UserEvent>(this.clock, {
    isSame: isSameEvent,
    sizeOf: (event) => payloadOf(event).length,
    hashOf: hashOfEvent,
  });
  /** The time of the next digest round. */
  deadline: Instant = NEVER;
  /**
   * For each of the last rounds, the lowest Lamport time of its new events. The current round is
   * last.
   */
  private lowestTimes: number[] = [];
  /** Events from this Lamport time on may still be in flight, so digests omit them. */
  private settled = 0;
  /** The number of rounds since the timer was started. */
  private round = 0;
  /** The total size of the new events that arrived from Serf agents at the time `gossipedAt`. */
  private gossipedBytes = 0;
  private gossipedAt = 0 as Instant;

  constructor(maxBytes: number, spreader: Spreader) {
    this.#maxBytes = maxBytes;
    this.#spreader = spreader;
  }

  send(
    { id, name, payload, coalesce }: Extract<SerfCommand, { type: "event" }>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const event: UserEvent = {
      type: "userEvent",
      ltime: this.clock.time,
      name,
      payload: payload.length === 0 ? undefined : payload,
      coalesce,
    };
    if (!fits("event", USER_EVENT.sizeOf(event), this.#maxBytes, id, effects)) return;
    this.handle(event, NO_PEER, now, rng, effects);
    this.#spreader.admit(id, effects);
  }

  /** Handles an event from this node, or from a member that does not multicast. */
  handle(event: UserEvent, peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    if (!this.#take(event, now, effects)) return;
    this.#spreader.spread(event, now, rng, effects);
    this.#fetchBacklog(USER_EVENT.sizeOf(event), peer, now, effects);
  }

  /** Handles an event that other nodes are already multicasting to all members. */
  handleMulticast(event: UserEvent, now: Instant, effects: Effects): void {
    if (this.#take(event, now, effects)) this.#spreader.gossipToPlain(event, effects);
  }

  handleTimeout(now: Instant, effects: Effects): void {
    if (now < this.deadline) return;
    const since = Math.min(...this.lowestTimes);
    const peer = this.#spreader.ring.partner(++this.round);
    if (peer !== undefined) this.#sendDigest(peer, since, this.settled, false, effects);
    this.settled = this.seen.end;
    this.lowestTimes.push(Infinity);
    if (this.lowestTimes.length > ROUNDS + 1) this.lowestTimes.shift();
    const isFinished = peer === undefined || this.lowestTimes.every((ltime) => ltime === Infinity);
    this.deadline = isFinished ? NEVER : later(now, ROUND_MS);
  }

  /** Sends the events that the peer lacks, and requests the events that this node lacks. */
  handleDigest({ since, marks, isAnswer }: Digest, peer: PeerId, effects: Effects): void {
    if (peer === NO_PEER || !this.#spreader.ring.reads(peer)) return;
    const missing: Uint8Array[] = [];
    let isBehind = false;
    for (const [i, theirs] of marks.entries()) {
      if (this.seen.isOld(since + i)) continue;
      if (this.seen.markAt(since + i) === theirs) continue;
      for (const event of this.seen.at(since + i)) missing.push(encodeSpreadMessage(event));
      if (theirs !== 0) isBehind = true;
    }
    this.#spreader.sendPackets(peer, missing, MAX_ANSWER_PACKETS, effects);
    if (isBehind && !isAnswer) this.#sendDigest(peer, since, since + marks.length, true, effects);
  }

  /** The latest events, for a state exchange. */
  share(): EventSlot[] {
    const slots = new Map<number, UserEvent[]>();
    for (const event of this.seen.latest(SHARED_EVENT_TIMES)) {
      const slot = slots.get(event.ltime);
      if (slot === undefined) slots.set(event.ltime, [event]);
      else slot.push(event);
    }
    return [...slots].map(([ltime, some]) => {
      return { ltime, events: some.map(({ name, payload }) => ({ name, payload })) };
    });
  }

  /**
   * Handles the events of another member's state in Lamport order. Serf sends its ring buffer as it
   * is stored, so the newest events can come first.
   */
  merge(slots: readonly (EventSlot | undefined)[], now: Instant, effects: Effects): void {
    const filled = slots.filter((slot) => slot !== undefined);
    for (const { ltime, events } of filled.toSorted((a, b) => a.ltime - b.ltime)) {
      for (const event of events) {
        this.handleMulticast({ type: "userEvent", ltime, ...event, coalesce: false }, now, effects);
      }
    }
  }

  /** Ignores events up to this Lamport time, because they were delivered before a restart. */
  resume(ltime: number): void {
    this.clock.witness(ltime);
    this.ignoreBefore(ltime + 1);
  }

  /** From now on, events older than `ltime` count as seen. */
  ignoreBefore(ltime: number): void {
    this.seen.ignoreBefore(ltime);
  }

  /** Delivers an event if it is new, and returns whether it was new. */
  #take(event: UserEvent, at: Instant, effects: Effects): boolean {
    this.clock.witness(event.ltime);
    const sighting = this.seen.see(event);
    if (sighting === "old") effects.drop("oldEvent");
    if (sighting !== "new") return false;
    const { name, ltime, coalesce } = event;
    effects.notify({ type: "serfEvent", name, payload: payloadOf(event), ltime, coalesce, at });
    this.#scheduleDigests(ltime, at);
    return true;
  }

  #scheduleDigests(ltime: number, now: Instant): void {
    if (this.deadline === NEVER) {
      this.deadline = later(now, ROUND_MS);
      this.lowestTimes = [Infinity];
      this.settled = ltime + 1;
      this.round = 0;
    }
    const present = this.lowestTimes.length - 1;
    this.lowestTimes[present] = Math.min(this.lowestTimes[present] as number, ltime);
  }

  #sendDigest(peer: PeerId, from: number, end: number, isAnswer: boolean, effects: Effects): void {
    for (let since = from; since < end; since += MAX_DIGEST_TIMES) {
      const marks = new Uint8Array(Math.min(MAX_DIGEST_TIMES, end - since));
      for (let i = 0; i < marks.length; i++) marks[i] = this.seen.markAt(since + i);
      effects.send(peer, { type: "digest", since, marks, isAnswer });
    }
  }

  /**
   * Pings a Serf agent that has sent a packet full of new events, because the agent piggybacks more
   * events on its ack. An agent gossips only a few packets per second, and other members drop
   * events that have waited too long in its queue.
   */
  #fetchBacklog(bytes: number, peer: PeerId, now: Instant, effects: Effects): void {
    if (peer === NO_PEER || this.#spreader.ring.reads(peer)) return;
    if (now !== this.gossipedAt) this.gossipedBytes = 0;
    this.gossipedAt = now;
    this.gossipedBytes += bytes;
    if (this.gossipedBytes < FETCH_THRESHOLD_BYTES) return;
    this.gossipedBytes = 0;
    effects.signal({ type: "backlog", peer });
  }
}

function isSameEvent(event: UserEvent, other: UserEvent): boolean {
  if (event.name !== other.name) return false;
  const [bytes, others] = [payloadOf(event), payloadOf(other)];
  return bytes.length === others.length && bytes.every((byte, i) => byte === others[i]);
}

/** Hashes the name and the payload of an event with FNV-1a. */
function hashOfEvent(event: UserEvent): number {
  const { name } = event;
  let hash = 0x811c_9dc5;
  for (let i = 0; i < name.length; i++) {
    hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193);
  }
  const payload = payloadOf(event);
  for (let i = 0; i < payload.length; i++) {
    hash = Math.imul(hash ^ (payload[i] as number), 0x0100_0193);
  }
  return hash >>> 0;
}
