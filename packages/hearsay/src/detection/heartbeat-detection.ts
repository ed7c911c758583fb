/**
 * Failure detection by gossiped heartbeats: in each round a node raises its own and sends its table
 * to a peer.
 *
 *     tick ──▶ own heartbeat + 1 ──▶ find silent members ──▶ table to a peer        table of a peer ──▶ the greater of each
 *
 *     heartbeat, phi   silent ───────────────────────────────────▶ failed
 *     gems             silent ──▶ suspected ── all agree ──▶ failed        all: members that this node does not suspect
 *                                                                          any ── heard ──▶ restored
 *
 * Guarantee: every node that receives heartbeats reports a crashed member as failed, T_fail and at
 * most a round after its last heartbeat. How often it wrongly reports a living one is a matter of
 * chance, which T_fail or φ's threshold sets. Own pauses count against no member.
 *
 * Membership decides, by its signals, which members exist. This detector is a second opinion and
 * does not influence it. Tables are trusted: a lying member can keep a dead one alive, but cannot
 * make a living one fail.
 * @see van Renesse, Minsky, Hayden 1998; docs/protocols/heartbeat.md, phi-accrual.md, gems.md
 * @module
 */
import { assertNever, later, NEVER, NO_PEER } from "../kernel/index.ts";
import type {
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
} from "../kernel/index.ts";
import { AwakeClock } from "./awake-clock.ts";
import type { SavedAwakeClock } from "./awake-clock.ts";
import { resolveDetectionConfig } from "./config.ts";
import type { DetectionConfig, DetectionOptions } from "./config.ts";
import { formerEvent } from "./events-of-c5a98ea.ts";
import type { JudgementEvent } from "./events.ts";
import type { HeartbeatRow } from "./heartbeat-table.ts";
import { Verdicts } from "./verdicts.ts";
import type { Judgement, SavedVerdicts } from "./verdicts.ts";
import { HEARTBEAT_CHANNEL, HEARTBEAT_MESSAGES } from "./wire.ts";
import type { HeartbeatMessage, Heartbeats } from "./wire.ts";

/** Options of `HeartbeatDetection`. */
export interface HeartbeatDetectionOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * Seconds since 1970 at boot. Heartbeats start from it, so that they exceed those of an earlier
   * run.
   */
  readonly epoch: number;
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
  /** The receivers of tables. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: DetectionOptions;
}

interface SavedDetection {
  readonly deadline: Instant;
  readonly round: number;
  readonly clock: SavedAwakeClock;
  readonly verdicts: SavedVerdicts;
}

type Effects = TenantEffects<HeartbeatMessage>;

const WIRE: TenantWire<HeartbeatMessage> = {
  channel: HEARTBEAT_CHANNEL,
  messages: HEARTBEAT_MESSAGES,
};

export class HeartbeatDetection implements Tenant<HeartbeatMessage> {
  readonly name: string = "detection";
  readonly wire: TenantWire<HeartbeatMessage> = WIRE;
  deadline: Instant = NEVER;
  readonly #config: DetectionConfig;
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;
  readonly #clock = new AwakeClock();
  readonly #verdicts: Verdicts;
  #round = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ name, epoch, peers, sampler, config }: HeartbeatDetectionOptions) {
    this.#config = resolveDetectionConfig(config);
    this.#peers = peers;
    this.#sampler = sampler;
    // A wrong clock may be before 1970.
    const firstHeartbeat = Math.max(0, Math.floor((1000 * epoch) / this.#config.intervalMs));
    this.#verdicts = new Verdicts(name, firstHeartbeat, this.#config);
  }

  /** All watched members. */
  judgements(now: Instant): Judgement[] {
    const awake = this.#clock.read(now);
    return Array.from(this.#verdicts.rows, (row) => this.#verdicts.judgementOf(row, awake));
  }

  /** The verdict on a member; `undefined` if it is not watched. */
  judgement(name: string, now: Instant): Judgement | undefined {
    const row = this.#verdicts.get(name);
    return row && this.#verdicts.judgementOf(row, this.#clock.read(now));
  }

  save(): SavedDetection {
    return {
      deadline: this.deadline,
      round: this.#round,
      clock: this.#clock.save(),
      verdicts: this.#verdicts.save(),
    };
  }

  restore(saved: Saved): void {
    const { deadline, round, clock, verdicts } = saved as SavedDetection;
    this.deadline = deadline;
    this.#round = round;
    this.#clock.restore(clock);
    this.#verdicts.restore(verdicts);
  }

  handle(input: TenantInput<HeartbeatMessage>, now: Instant, rng: Rng, effects: Effects): void {
    const awake = this.#clock.at(now, this.deadline);
    switch (input.type) {
      case "message":
        return this.#onMessage(input.message, input.peer, awake, effects);
      case "timeout":
        return this.#onTimeout(now, awake, rng, effects);
      case "signal":
        return this.#onSignal(input.signal, awake);
      case "start":
        // At a random moment of a round, so that nodes started together do not send together.
        return this.#rearm(now, 1 + rng.below(this.#config.intervalMs));
      default:
        return;
    }
  }

  #rearm(now: Instant, ms: number): void {
    this.deadline = later(now, ms);
    this.#clock.rearmed();
  }

  #onTimeout(now: Instant, awake: Instant, rng: Rng, effects: Effects): void {
    if (now < this.deadline) return;
    this.#rearm(now, this.#config.intervalMs);
    this.#round++;
    for (const row of this.#verdicts.settled(awake)) this.#forget(row);
    const events = this.#verdicts.tick(awake);
    this.#gossip(awake, rng, effects);
    notifyAll(events, effects);
  }

  #gossip(awake: Instant, rng: Rng, effects: Effects): void {
    const { fanout, packetBytes } = this.#config;
    const chosen = this.#sampler.sample(fanout, NO_PEER, rng);
    if (chosen.length === 0) return;
    const tables = this.#verdicts.tables(this.#round);
    const suspicions = this.#verdicts.suspicions(this.#round, awake);
    const [table] = tables;
    const [suspicion] = suspicions;
    // Nearly always one packet has room for both.
    const isOne = tables.length === 1 && suspicions.length === 1;
    const goTogether = isOne && bytesOf(table) + bytesOf(suspicion) <= packetBytes;
    for (const peer of chosen) {
      if (goTogether) effects.send(peer, table as Heartbeats, suspicion);
      else for (const message of [...tables, ...suspicions]) effects.send(peer, message);
    }
  }

  #onMessage(message: HeartbeatMessage, from: PeerId, awake: Instant, effects: Effects): void {
    if (from === NO_PEER) return effects.drop("stranger");
    switch (message.type) {
      case "heartbeats":
        this.#sendEarlierHeartbeat(message, from, effects);
        return notifyAll(this.#verdicts.mergeHeartbeats(message.entries, awake, effects), effects);
      case "suspicions": {
        const by = this.#peers.nameOf(from);
        return notifyAll(this.#verdicts.mergeSuspicions(message, by, awake, effects), effects);
      }
      default:
        assertNever(message);
    }
  }

  /**
   * Sends a restarted member the heartbeat of its earlier run: after its failure, no other message
   * has it.
   */
  #sendEarlierHeartbeat({ entries: [own] }: Heartbeats, from: PeerId, effects: Effects): void {
    const known = own && this.#verdicts.get(own.name);
    if (own === undefined || known?.peer !== from || own.heartbeat >= known.heartbeat) return;
    const { name, heartbeat } = known;
    effects.send(from, { type: "heartbeats", entries: [{ name, heartbeat }] });
  }

  #onSignal(signal: NodeSignal, awake: Instant): void {
    switch (signal.type) {
      case "peerUp":
      case "channelsLearnt":
        return this.#watch(signal.peer, awake);
      case "peerDown": {
        const row = this.#verdicts.get(this.#peers.nameOf(signal.peer));
        if (row === undefined || row.peer !== signal.peer) return;
        // The detector keeps judging a member that membership has declared dead, so that its
        // opinion is independent.
        if (signal.reason === "failed") row.gone = true;
        else this.#forget(row);
        return;
      }
      default:
        return;
    }
  }

  #watch(peer: PeerId, awake: Instant): void {
    if (!this.#peers.understands(peer, HEARTBEAT_CHANNEL)) return;
    const name = this.#peers.nameOf(peer);
    if (name === this.#verdicts.self) return;
    const known = this.#verdicts.get(name);
    if (known?.peer !== peer) this.#peers.retain(peer);
    if (known === undefined) return this.#verdicts.watch(name, peer, awake);
    // It may have moved.
    if (known.peer !== peer) this.#peers.release(known.peer);
    known.peer = peer;
    known.gone = false;
  }

  #forget(row: HeartbeatRow): void {
    this.#verdicts.forget(row);
    this.#peers.release(row.peer);
  }
}

function notifyAll(events: readonly JudgementEvent[], effects: Effects): void {
  for (const event of events) {
    effects.notify(event);
    effects.notify(formerEvent(event));
  }
}

function bytesOf(message: HeartbeatMessage | undefined): number {
  if (message === undefined) return 0;
  const type = HEARTBEAT_MESSAGES.find((one) => one.type === message.type);
  return type?.sizeOf(message) ?? 0;
}
