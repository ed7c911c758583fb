/**
 * User events: each is delivered here once, and passed on.
 *
 *     of the program, or by gossip    this node spreads it
 *     by multicast                    on its way already
 *     of a state, or of a digest      members that lack it find out by digests
 *
 * @module
 */
import { NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, Rng, TenantEffects } from "../kernel/index.ts";
import { Backlog } from "./backlog.ts";
import type { SavedBacklog } from "./backlog.ts";
import type { SerfCommand } from "./commands.ts";
import { EventRepair } from "./event-repair.ts";
import type { SavedEventRepair } from "./event-repair.ts";
import { LamportClock } from "./lamport-clock.ts";
import type { Digest, LayerMessage } from "./multicast-wire.ts";
import { fits } from "./outcomes.ts";
import { SeenBuffer } from "./seen-buffer.ts";
import type { SavedSeenBuffer } from "./seen-buffer.ts";
import { SHARED_EVENT_TIMES } from "./shared-state.ts";
import type { EventSlot } from "./shared-state.ts";
import type { Spreader } from "./spreader.ts";
import { payloadOf, USER_EVENT } from "./wire.ts";
import type { UserEvent } from "./wire.ts";

/** @internal */
export interface SavedUserEvents {
  readonly events: SavedSeenBuffer<UserEvent>;
  readonly repair: SavedEventRepair;
  readonly backlog: SavedBacklog;
}

type Effects = TenantEffects<LayerMessage>;

export class UserEvents {
  readonly clock: LamportClock = new LamportClock();
  readonly #maxBytes: number;
  readonly #spreader: Spreader;
  readonly #seen = new SeenBuffer<UserEvent>(this.clock, {
    isSame: isSameEvent,
    sizeOf: (event) => payloadOf(event).length,
    hashOf: hashOfEvent,
  });
  readonly #repair: EventRepair;
  readonly #backlog: Backlog;

  constructor(maxBytes: number, spreader: Spreader) {
    this.#maxBytes = maxBytes;
    this.#spreader = spreader;
    this.#repair = new EventRepair(this.#seen, spreader);
    this.#backlog = new Backlog(spreader.tree);
  }

  get deadline(): Instant {
    return this.#repair.deadline;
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
    this.#spreader.multicaster.admit(id, effects);
  }

  /** An event of this node, or of a member that does not multicast. */
  handle(event: UserEvent, peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    if (!this.#take(event, now, effects)) return;
    this.#spreader.spread(event, now, rng, effects);
    this.#backlog.handleNewEvent(USER_EVENT.sizeOf(event), peer, now, effects);
  }

  /** An event that other nodes bring to all members. */
  handleMulticast(event: UserEvent, now: Instant, effects: Effects): void {
    if (this.#take(event, now, effects)) this.#spreader.gossipToPlain(event, effects);
  }

  handleDigest(digest: Digest, peer: PeerId, effects: Effects): void {
    this.#repair.compare(digest, peer, effects);
  }

  handleTimeout(now: Instant, effects: Effects): void {
    this.#repair.handleTimeout(now, effects);
  }

  /** The latest events, for a state exchange. */
  share(): EventSlot[] {
    const slots = new Map<number, UserEvent[]>();
    for (const event of this.#seen.latest(SHARED_EVENT_TIMES)) {
      const slot = slots.get(event.ltime);
      if (slot === undefined) slots.set(event.ltime, [event]);
      else slot.push(event);
    }
    return [...slots].map(([ltime, some]) => {
      return { ltime, events: some.map(({ name, payload }) => ({ name, payload })) };
    });
  }

  /** Handles the events of another member's state. */
  merge(slots: readonly (EventSlot | undefined)[], now: Instant, effects: Effects): void {
    for (const slot of slots) {
      if (slot === undefined) continue;
      const { ltime } = slot;
      for (const event of slot.events) {
        this.handleMulticast({ type: "userEvent", ltime, ...event, coalesce: false }, now, effects);
      }
    }
  }

  /** Events up to this time were delivered by an earlier run. */
  resume(ltime: number): void {
    this.clock.witness(ltime);
    this.ignoreBefore(ltime + 1);
  }

  /** From now on, events older than `ltime` count as seen. */
  ignoreBefore(ltime: number): void {
    this.#seen.ignoreBefore(ltime);
  }

  save(): SavedUserEvents {
    return {
      events: this.#seen.save(),
      repair: this.#repair.save(),
      backlog: this.#backlog.save(),
    };
  }

  /** Called after the clock was restored. */
  restore({ events, repair, backlog }: SavedUserEvents): void {
    this.#seen.restore(events);
    this.#repair.restore(repair);
    this.#backlog.restore(backlog);
  }

  /** Delivers an event that is new. */
  #take(event: UserEvent, at: Instant, effects: Effects): boolean {
    this.clock.witness(event.ltime);
    const sighting = this.#seen.see(event);
    if (sighting === "old") effects.drop("oldEvent");
    if (sighting !== "new") return false;
    const { name, ltime, coalesce } = event;
    effects.notify({ type: "serfEvent", name, payload: payloadOf(event), ltime, coalesce, at });
    this.#repair.handleNewEvent(ltime, at);
    return true;
  }
}

function isSameEvent(event: UserEvent, other: UserEvent): boolean {
  if (event.name !== other.name) return false;
  const [bytes, others] = [payloadOf(event), payloadOf(other)];
  return bytes.length === others.length && bytes.every((byte, i) => byte === others[i]);
}

/** FNV-1a over name and payload. */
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
