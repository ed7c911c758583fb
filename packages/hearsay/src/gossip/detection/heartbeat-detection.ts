/**
 * Gossip-style failure detection: in each round, a node increments its heartbeat and sends its
 * heartbeat table to a peer.
 *
 *     tick ──▶ own heartbeat + 1 ──▶ find silent members ──▶ table to a peer        table of a peer ──▶ the greater of each
 *
 *     heartbeat, phi   silent ───────────────────────────────────▶ failed
 *     gems             silent ──▶ suspected ── all agree ──▶ failed        all: members that this node does not suspect
 *                                                                          any ── heard ──▶ restored
 *
 * Guarantee: every node that receives heartbeats reports a crashed member as failed, at most T_fail
 * plus one round after its last heartbeat. T_fail or the threshold of φ determines the rate of
 * false positives. This node's own pauses do not count as silence.
 *
 * Membership decides, by its signals, which members exist. This detector is a second opinion and
 * does not influence it. Tables are trusted: a lying member can keep a dead member alive, but
 * cannot make a live member fail.
 *
 * Heartbeats only grow, and the greater one wins. Those of failed members are not sent, so that they
 * do not circulate for ever. All times in rows are those of the `AwakeClock`.
 * @see van Renesse, Minsky, Hayden 1998; docs/protocols/heartbeat.md, phi-accrual.md, gems.md
 * @module
 */
import {
  assertNever,
  later,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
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
} from "../../core/kernel/index.ts";
import { AwakeClock } from "./awake-clock.ts";
import { resolveDetectionConfig } from "./config.ts";
import type { DetectionConfig, DetectionOptions } from "./config.ts";
import { formerEvent } from "./events-0.1.ts";
import type { JudgementEvent } from "./events.ts";
import { PhiDetector } from "./phi-accrual.ts";
import { TimeoutDetector } from "./silence-detector.ts";
import type { SilenceDetector } from "./silence-detector.ts";
import { SuspectMatrix } from "./suspect-matrix.ts";
import {
  HEARTBEAT_CHANNEL,
  HEARTBEAT_MESSAGES,
  LARGEST_HEARTBEAT,
  MESSAGE_BYTES,
  partSize,
  rotate,
} from "./wire.ts";
import type { Heartbeat, HeartbeatMessage, Heartbeats, SuspicionReport } from "./wire.ts";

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
  /** Samples the peers that receive the heartbeat table. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: DetectionOptions;
}

/** The verdict on a member. */
export interface Judgement {
  readonly name: string;
  readonly state: "alive" | "suspected" | "failed";
  /** The member's latest heartbeat, or `undefined` before the first heartbeat. */
  readonly heartbeat: number | undefined;
  /** Milliseconds without a new heartbeat, excluding this node's own pauses. */
  readonly silentMs: number;
  /** The suspicion level: milliseconds of silence, or φ. */
  readonly level: number;
  /** The threshold for `level`, above which the silence counts as too long. */
  readonly limit: number;
}

/** A watched member. */
interface HeartbeatRow {
  readonly name: string;
  peer: PeerId;
  /** -1 before the first. */
  heartbeat: number;
  state: "alive" | "suspected" | "failed";
  /** When a heartbeat came, or it was added; in awake time. */
  heardAt: Instant;
  /** From here on its failure is no longer reported: T_cleanup. */
  settledAt: Instant;
  /** Membership has declared it dead. */
  gone: boolean;
}

/** The result of a heartbeat: only `newer` changes anything. */
type Merged = "newer" | "old" | "unknownMember" | "farAhead";

type Failed = Extract<JudgementEvent, { state: "failed" }>;
type Effects = TenantEffects<HeartbeatMessage>;

/** T_cleanup is twice T_fail, as in van Renesse et al. 1998. */
const CLEANUP = 2;

/**
 * Rounds by which a row's stamp may be ahead of its owner's known heartbeat. Far more than gossip
 * delays a heartbeat.
 */
const STAMPS_AHEAD = 64;

/**
 * The largest first heartbeat that a clock gives until the year 2098, with rounds of 10 ms. Clocks
 * may be wrong by decades, so all heartbeats up to this are accepted.
 */
const MAX_CLOCK_HEARTBEAT = 406_000_000_000;

/**
 * How far a heartbeat above `MAX_CLOCK_HEARTBEAT` may be ahead of the known heartbeat. The limit is
 * 2^31, so that one forged message cannot exhaust the numbers.
 */
const MAX_AHEAD = 2_147_483_648;

const WIRE: TenantWire<HeartbeatMessage> = /* @__PURE__ */ wiring({
  channel: HEARTBEAT_CHANNEL,
  messages: HEARTBEAT_MESSAGES,
});

export class HeartbeatDetection implements Tenant<HeartbeatMessage> {
  readonly name: string = "detection";
  readonly wire: TenantWire<HeartbeatMessage> = WIRE;
  deadline: Instant = NEVER;
  private round = 0;
  /** This node's heartbeat. */
  private heartbeat: number;
  private readonly rows = new Map<string, HeartbeatRow>();
  private readonly clock = new AwakeClock();
  private readonly detector: SilenceDetector;
  /** Only `gems` has one. */
  private readonly matrix: SuspectMatrix | undefined;
  readonly #config: DetectionConfig;
  readonly #self: string;
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ name, epoch, peers, sampler, config }: HeartbeatDetectionOptions) {
    this.#config = resolveDetectionConfig(config);
    this.#self = name;
    this.#peers = peers;
    this.#sampler = sampler;
    const { detector, intervalMs, failMs, phi } = this.#config;
    // A wrong clock may be before 1970.
    const first = Math.max(0, Math.floor((1000 * epoch) / intervalMs));
    this.heartbeat = Math.min(first, LARGEST_HEARTBEAT);
    this.detector = detector === "phi" ? new PhiDetector(phi) : new TimeoutDetector(failMs);
    if (detector === "gems") this.matrix = new SuspectMatrix(CLEANUP * failMs);
  }

  /** All watched members. */
  judgements(now: Instant): Judgement[] {
    const awake = this.clock.read(now);
    return Array.from(this.rows.values(), (row) => this.#judgementOf(row, awake));
  }

  /** The verdict on a member; `undefined` if it is not watched. */
  judgement(name: string, now: Instant): Judgement | undefined {
    const row = this.rows.get(name);
    return row && this.#judgementOf(row, this.clock.read(now));
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(input: TenantInput<HeartbeatMessage>, now: Instant, rng: Rng, effects: Effects): void {
    const awake = this.clock.at(now, this.deadline);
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

  #judgementOf({ name, state, heartbeat, heardAt }: HeartbeatRow, now: Instant): Judgement {
    return {
      name,
      state,
      heartbeat: heartbeat < 0 ? undefined : heartbeat,
      silentMs: Math.max(0, now - heardAt),
      level: this.detector.level(name, now),
      limit: this.detector.limit,
    };
  }

  // Rounds.

  #rearm(now: Instant, ms: number): void {
    this.deadline = later(now, ms);
    this.clock.rearmed();
  }

  #onTimeout(now: Instant, awake: Instant, rng: Rng, effects: Effects): void {
    if (now < this.deadline) return;
    this.#rearm(now, this.#config.intervalMs);
    this.round++;
    for (const row of this.rows.values()) {
      // It failed long ago, here and in membership.
      if (row.state === "failed" && row.gone && awake >= row.settledAt) this.#forget(row);
    }
    const events = this.#tick(awake);
    this.#gossip(awake, rng, effects);
    notifyAll(events, effects);
  }

  /**
   * One round: raises this node's heartbeat, and suspects or fails the members that are silent for
   * too long.
   */
  #tick(now: Instant): JudgementEvent[] {
    if (this.heartbeat < LARGEST_HEARTBEAT) this.heartbeat++;
    const { limit } = this.detector;
    const events: JudgementEvent[] = [];
    for (const row of this.rows.values()) {
      if (row.state !== "alive") continue;
      const level = this.detector.level(row.name, now);
      if (level <= limit) continue;
      const reason = { type: "silent", level, limit } as const;
      if (this.matrix === undefined) {
        events.push(this.#fail(row, reason, now));
      } else {
        row.state = "suspected";
        events.push({ type: "judgement", state: "suspected", ...this.#facts(row, now), reason });
      }
    }
    this.matrix?.set(this.#self, this.heartbeat, this.#ownSuspects(now), now);
    this.#decide(now, events);
    return events;
  }

  /** Members reported as silent, without those that failed long ago. */
  #ownSuspects(now: Instant): Set<string> {
    const suspects = new Set<string>();
    for (const { name, state, settledAt } of this.rows.values()) {
      if (state === "suspected" || (state === "failed" && now < settledAt)) suspects.add(name);
    }
    return suspects;
  }

  /**
   * Consensus: whether all members that this node does not suspect find a member silent, like this
   * node.
   */
  #decide(now: Instant, events: JudgementEvent[]): void {
    const matrix = this.matrix;
    if (matrix === undefined) return;
    const suspected: HeartbeatRow[] = [];
    const voters = [this.#self];
    let members = 1;
    for (const row of this.rows.values()) {
      if (row.state === "failed") continue;
      members++;
      if (row.state === "suspected") suspected.push(row);
      else if (row.heartbeat >= 0) voters.push(row.name);
    }
    // A node that receives nothing suspects all, and would be the only voter left.
    if (this.#config.majority && 2 * voters.length <= members) return;
    const reason = { type: "consensus", voters: voters.length } as const;
    for (const row of suspected) {
      if (matrix.agree(row.name, voters)) events.push(this.#fail(row, reason, now));
    }
  }

  #fail(row: HeartbeatRow, reason: Failed["reason"], now: Instant): Failed {
    row.state = "failed";
    row.settledAt = later(row.heardAt, CLEANUP * (now - row.heardAt));
    this.matrix?.removeVoter(row.name);
    return { type: "judgement", state: "failed", ...this.#facts(row, now), reason };
  }

  #facts(
    { name, heardAt }: HeartbeatRow,
    now: Instant,
  ): Pick<Failed, "name" | "detector" | "silentMs"> {
    return { name, detector: this.#config.detector, silentMs: now - heardAt };
  }

  #gossip(awake: Instant, rng: Rng, effects: Effects): void {
    const { fanout, packetBytes } = this.#config;
    const chosen = this.#sampler.sample(fanout, NO_PEER, rng);
    if (chosen.length === 0) return;
    const tables = this.#tables();
    const suspicions = this.#suspicions(awake);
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

  /**
   * The table as at most `maxPackets` messages; a larger table rotates over the rounds. Each message has
   * this node's heartbeat.
   */
  #tables(): Heartbeats[] {
    const { packetBytes, maxPackets } = this.#config;
    const own: Heartbeat = { name: this.#self, heartbeat: this.heartbeat };
    const room = packetBytes - MESSAGE_BYTES - partSize.entry(own);
    const parts: Heartbeat[][] = [[own]];
    let used = 0;
    for (const { name, heartbeat, state } of this.rows.values()) {
      if (heartbeat < 0 || state === "failed") continue;
      const entry = { name, heartbeat };
      const size = partSize.entry(entry);
      if (used + size > room) {
        parts.push([own]);
        used = 0;
      }
      (parts.at(-1) as Heartbeat[]).push(entry);
      used += size;
    }
    return rotate(parts, maxPackets, this.round).map((entries) => ({
      type: "heartbeats",
      entries,
    }));
  }

  /** Suspicions, in packets; none as long as there are none. */
  #suspicions(now: Instant): SuspicionReport[] {
    const { packetBytes, maxPackets } = this.#config;
    if (this.matrix === undefined) return [];
    const decided: string[] = [];
    for (const { name, state, settledAt } of this.rows.values()) {
      if (state === "failed" && now < settledAt) decided.push(name);
    }
    return this.matrix.messages(decided, packetBytes, maxPackets, this.round, now);
  }

  // Messages.

  #onMessage(message: HeartbeatMessage, from: PeerId, awake: Instant, effects: Effects): void {
    if (from === NO_PEER) return effects.drop("stranger");
    switch (message.type) {
      case "heartbeats":
        this.#sendEarlierHeartbeat(message, from, effects);
        return notifyAll(this.#mergeHeartbeats(message.entries, awake, effects), effects);
      case "suspicions": {
        const by = this.#peers.nameOf(from);
        return notifyAll(this.#mergeSuspicions(message, by, awake, effects), effects);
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
    const known = own && this.rows.get(own.name);
    if (own === undefined || known?.peer !== from || own.heartbeat >= known.heartbeat) return;
    const { name, heartbeat } = known;
    effects.send(from, { type: "heartbeats", entries: [{ name, heartbeat }] });
  }

  /** Merges a peer's table. The greater heartbeat wins. */
  #mergeHeartbeats(
    entries: readonly Heartbeat[],
    now: Instant,
    effects: Effects,
  ): JudgementEvent[] {
    const events: JudgementEvent[] = [];
    for (const entry of entries) {
      const merged = this.#merge(entry);
      if (merged === "unknownMember" || merged === "farAhead") effects.drop(merged);
      if (merged !== "newer") continue;
      const row = this.rows.get(entry.name) as HeartbeatRow;
      if (row.state !== "alive") {
        const reason = { type: "heard" } as const;
        events.push({ type: "judgement", state: "alive", ...this.#facts(row, now), reason });
      }
      row.state = "alive";
      row.heardAt = now;
      this.detector.heard(row.name, now);
    }
    return events;
  }

  #merge({ name, heartbeat }: Heartbeat): Merged {
    if (name === this.#self) return this.#mergeOwn(heartbeat);
    const row = this.rows.get(name);
    if (row === undefined) return "unknownMember";
    if (heartbeat <= row.heartbeat) return "old";
    if (isFarAhead(heartbeat, row.heartbeat)) return "farAhead";
    row.heartbeat = heartbeat;
    return "newer";
  }

  /**
   * Other nodes know a greater heartbeat of this one, from an earlier run before the clock was set
   * back, or from a liar. It continues above that.
   */
  #mergeOwn(heartbeat: number): Merged {
    if (heartbeat <= this.heartbeat) return "old";
    if (isFarAhead(heartbeat, this.heartbeat)) return "farAhead";
    this.heartbeat = heartbeat;
    return "old";
  }

  /** Suspicions of others, as `by` has received them. */
  #mergeSuspicions(
    message: SuspicionReport,
    by: string,
    now: Instant,
    effects: Effects,
  ): JudgementEvent[] {
    const matrix = this.matrix;
    // A node with another detector ignores them.
    if (matrix === undefined) return [];
    const { suspects, rows, decided } = message;
    const among = suspects.map((name) => {
      return name === this.#self || this.rows.get(name) !== undefined ? name : undefined;
    });
    if (among.includes(undefined)) effects.drop("unknownMember");
    for (const row of rows) {
      const voter = this.rows.get(row.by);
      if (voter === undefined || voter.state === "failed") continue;
      if (row.stamp > voter.heartbeat + STAMPS_AHEAD) effects.drop("farAhead");
      else matrix.merge(row, among, now);
    }
    const events: JudgementEvent[] = [];
    for (const name of decided) {
      const row = this.rows.get(name);
      // A node that does not find a member silent itself ignores the suspicions of others.
      if (row?.state === "suspected") events.push(this.#fail(row, { type: "told", by }, now));
    }
    this.#decide(now, events);
    return events;
  }

  // Changes of membership.

  #onSignal(signal: NodeSignal, awake: Instant): void {
    switch (signal.type) {
      case "peerUp":
      case "channelsLearnt":
        return this.#watch(signal.peer, awake);
      case "peerDown": {
        const row = this.rows.get(this.#peers.nameOf(signal.peer));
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
    if (name === this.#self) return;
    const known = this.rows.get(name);
    if (known?.peer !== peer) this.#peers.retain(peer);
    if (known === undefined) {
      const times = { heardAt: awake, settledAt: awake };
      this.rows.set(name, { name, peer, heartbeat: -1, state: "alive", ...times, gone: false });
      return this.detector.watch(name, awake);
    }
    // It may have moved.
    if (known.peer !== peer) this.#peers.release(known.peer);
    known.peer = peer;
    known.gone = false;
  }

  #forget({ name, peer }: HeartbeatRow): void {
    this.rows.delete(name);
    this.detector.forget(name);
    this.matrix?.forget(name);
    this.#peers.release(peer);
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

function isFarAhead(heartbeat: number, known: number): boolean {
  return heartbeat > Math.max(MAX_CLOCK_HEARTBEAT, known + MAX_AHEAD);
}
