/**
 * Gossip-style failure detection: in each round, a node increments its heartbeat and sends its
 * heartbeat table to a peer.
 *
 *     each round      increment own heartbeat ──▶ find silent members ──▶ send the table to a peer
 *     received table  keep the greater heartbeat of each member
 *
 *     heartbeat, phi  silent ──▶ failed
 *     gems            silent ──▶ suspected ── all unsuspected members agree ──▶ failed
 *     any detector    suspected or failed ── new heartbeat ──▶ alive
 *
 * Guarantee: every node that receives heartbeats reports a crashed member as failed, at most T_fail
 * plus one round after the member's last heartbeat. T_fail or the threshold of φ determines the
 * rate of false positives. This node's own pauses do not count as silence.
 *
 * The signals of the membership protocol determine which members exist. This detector is a second
 * opinion, and does not influence membership. Tables are trusted: a lying member can keep a dead
 * member alive, but cannot make a live member fail.
 *
 * Heartbeats only grow, and the greater heartbeat wins. The heartbeats of failed members are not
 * sent, so that they do not circulate forever. All times in rows come from the `AwakeClock`.
 * @see van Renesse, Minsky, Hayden 1998; docs/protocols/heartbeat.md, phi-accrual.md, gems.md
 * @module
 */
import {
  checkParts,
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
   * The node's start time in seconds since 1970. The first heartbeat is derived from it, so that
   * heartbeats exceed those from before a restart.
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
  /** The latest heartbeat, or -1 before the first heartbeat. */
  heartbeat: number;
  state: "alive" | "suspected" | "failed";
  /** The time at which the last heartbeat arrived or the member was added, on the `AwakeClock`. */
  receivedAt: Instant;
  /** The time after which the member's failure is no longer gossiped (T_cleanup). */
  settledAt: Instant;
  /** Whether the membership protocol has declared the member dead. */
  gone: boolean;
}

/** The result of merging a heartbeat. Only `newer` changes a member's row. */
type Merged = "newer" | "old" | "unknownMember" | "farAhead";

type Failed = Extract<JudgementEvent, { state: "failed" }>;
type Effects = TenantEffects<HeartbeatMessage>;

/** T_cleanup is twice T_fail, as in van Renesse et al. 1998. */
const CLEANUP = 2;

/**
 * The number of rounds by which the stamp of a suspect-matrix row may be ahead of its owner's known
 * heartbeat. It is far more than the delay of a gossiped heartbeat.
 */
const STAMPS_AHEAD = 64;

/**
 * The largest initial heartbeat that a clock yields until the year 2098, with rounds of 10 ms.
 * Clocks may be wrong by decades, so all heartbeats up to this value are accepted.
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
  private heartbeat: number;
  private readonly rows = new Map<string, HeartbeatRow>();
  private readonly clock = new AwakeClock();
  private readonly detector: SilenceDetector;
  /** The suspect matrix, which only the `gems` detector has. */
  private readonly matrix: SuspectMatrix | undefined;
  readonly #config: DetectionConfig;
  readonly #self: string;
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: HeartbeatDetectionOptions) {
    const { name, epoch, peers, sampler, config } = checkParts(options, { config: true });
    this.#config = resolveDetectionConfig(config);
    this.#self = name;
    this.#peers = peers;
    this.#sampler = sampler;
    const { detector, intervalMs, failMs, phi } = this.#config;
    // A wrong clock may show a time before 1970.
    const first = Math.max(0, Math.floor((1000 * epoch) / intervalMs));
    this.heartbeat = Math.min(first, LARGEST_HEARTBEAT);
    this.detector = detector === "phi" ? new PhiDetector(phi) : new TimeoutDetector(failMs);
    if (detector === "gems") this.matrix = new SuspectMatrix(CLEANUP * failMs);
  }

  /** Returns the verdicts on all watched members. */
  judgements(now: Instant): Judgement[] {
    const awake = this.clock.read(now);
    return Array.from(this.rows.values(), (row) => this.#judgementOf(row, awake));
  }

  /** Returns the verdict on a member, or `undefined` if the member is not watched. */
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
        // Start at a random point in a round, so that nodes that start together do not send at the
        // same time.
        return this.#rearm(now, 1 + rng.below(this.#config.intervalMs));
      default:
        return;
    }
  }

  #judgementOf({ name, state, heartbeat, receivedAt }: HeartbeatRow, now: Instant): Judgement {
    return {
      name,
      state,
      heartbeat: heartbeat < 0 ? undefined : heartbeat,
      silentMs: Math.max(0, now - receivedAt),
      level: this.detector.level(name, now),
      limit: this.detector.limit,
    };
  }

  // The following methods run the gossip rounds.

  #rearm(now: Instant, ms: number): void {
    this.deadline = later(now, ms);
    this.clock.rearmed();
  }

  #onTimeout(now: Instant, awake: Instant, rng: Rng, effects: Effects): void {
    if (now < this.deadline) return;
    this.#rearm(now, this.#config.intervalMs);
    this.round++;
    for (const row of this.rows.values()) {
      // Forget a member that failed long ago and that the membership protocol also considers dead.
      if (row.state === "failed" && row.gone && awake >= row.settledAt) this.#forget(row);
    }
    const events = this.#tick(awake);
    this.#gossip(awake, rng, effects);
    notifyAll(events, effects);
  }

  /**
   * Runs one round: increments this node's heartbeat, and marks the members that have been silent
   * for too long as suspected or failed.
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

  /** Returns the members that this node reports as silent, excluding those that failed long ago. */
  #ownSuspects(now: Instant): Set<string> {
    const suspects = new Set<string>();
    for (const { name, state, settledAt } of this.rows.values()) {
      if (state === "suspected" || (state === "failed" && now < settledAt)) suspects.add(name);
    }
    return suspects;
  }

  /**
   * Checks for consensus. A suspected member fails if all members that this node does not suspect
   * also find it silent.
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
    // A node that receives nothing suspects every member, and would be the only voter left.
    if (this.#config.majority && 2 * voters.length <= members) return;
    const reason = { type: "consensus", voters: voters.length } as const;
    for (const row of suspected) {
      if (matrix.agree(row.name, voters)) events.push(this.#fail(row, reason, now));
    }
  }

  #fail(row: HeartbeatRow, reason: Failed["reason"], now: Instant): Failed {
    row.state = "failed";
    row.settledAt = later(row.receivedAt, CLEANUP * (now - row.receivedAt));
    this.matrix?.removeVoter(row.name);
    return { type: "judgement", state: "failed", ...this.#facts(row, now), reason };
  }

  #facts(
    { name, receivedAt }: HeartbeatRow,
    now: Instant,
  ): Pick<Failed, "name" | "detector" | "silentMs"> {
    return { name, detector: this.#config.detector, silentMs: now - receivedAt };
  }

  #gossip(awake: Instant, rng: Rng, effects: Effects): void {
    const { fanout, packetBytes } = this.#config;
    const chosen = this.#sampler.sample(fanout, NO_PEER, rng);
    if (chosen.length === 0) return;
    const tables = this.#tables();
    const suspicions = this.#suspicions(awake);
    const [table] = tables;
    const [suspicion] = suspicions;
    // Both messages nearly always fit in one packet.
    const isOne = tables.length === 1 && suspicions.length === 1;
    const goTogether = isOne && bytesOf(table) + bytesOf(suspicion) <= packetBytes;
    for (const peer of chosen) {
      if (goTogether) effects.send(peer, table as Heartbeats, suspicion);
      else for (const message of [...tables, ...suspicions]) effects.send(peer, message);
    }
  }

  /**
   * Splits the heartbeat table into at most `maxPackets` messages. The parts of a larger table take
   * turns over several rounds. Each message includes this node's heartbeat.
   */
  #tables(): Heartbeats[] {
    const { packetBytes, maxPackets } = this.#config;
    const own: Heartbeat = { name: this.#self, heartbeat: this.heartbeat };
    const capacity = packetBytes - MESSAGE_BYTES - partSize.entry(own);
    const parts: Heartbeat[][] = [[own]];
    let used = 0;
    for (const { name, heartbeat, state } of this.rows.values()) {
      if (heartbeat < 0 || state === "failed") continue;
      const entry = { name, heartbeat };
      const size = partSize.entry(entry);
      if (used + size > capacity) {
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

  /**
   * Returns the suspicion messages for this round, or an empty array if there are no suspicions.
   */
  #suspicions(now: Instant): SuspicionReport[] {
    const { packetBytes, maxPackets } = this.#config;
    if (this.matrix === undefined) return [];
    const decided: string[] = [];
    for (const { name, state, settledAt } of this.rows.values()) {
      if (state === "failed" && now < settledAt) decided.push(name);
    }
    return this.matrix.messages(decided, packetBytes, maxPackets, this.round, now);
  }

  // The following methods handle received messages.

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
   * Sends a restarted member the heartbeat that it had before the restart. Once the member has
   * failed, no other message carries that heartbeat.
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
      row.receivedAt = now;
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
   * Adopts a greater heartbeat that other nodes know for this node, and continues from there. Such
   * a heartbeat comes from before a restart, if the clock was set back, or from a lying member.
   */
  #mergeOwn(heartbeat: number): Merged {
    if (heartbeat <= this.heartbeat) return "old";
    if (isFarAhead(heartbeat, this.heartbeat)) return "farAhead";
    this.heartbeat = heartbeat;
    return "old";
  }

  /** Merges the suspicions of other members, which the member `by` has forwarded. */
  #mergeSuspicions(
    message: SuspicionReport,
    by: string,
    now: Instant,
    effects: Effects,
  ): JudgementEvent[] {
    const matrix = this.matrix;
    // A node that uses another detector ignores suspicions.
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
      // Accept another node's consensus only if this node also finds the member silent.
      if (row?.state === "suspected") events.push(this.#fail(row, { type: "told", by }, now));
    }
    this.#decide(now, events);
    return events;
  }

  // The following methods handle membership changes.

  #onSignal(signal: NodeSignal, awake: Instant): void {
    switch (signal.type) {
      case "peerUp":
      case "channelsLearnt":
        return this.#watch(signal.peer, awake);
      case "peerDown": {
        const row = this.rows.get(this.#peers.nameOf(signal.peer));
        if (row === undefined || row.peer !== signal.peer) return;
        // The detector keeps judging a member that the membership protocol has declared dead, and
        // has perhaps forgotten, so that the detector's opinion is independent.
        if (signal.reason === "failed") row.gone = true;
        else if (!(row.gone && signal.reason === "forgotten")) this.#forget(row);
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
      const times = { receivedAt: awake, settledAt: awake };
      this.rows.set(name, { name, peer, heartbeat: -1, state: "alive", ...times, gone: false });
      return this.detector.watch(name, awake);
    }
    // The member may have moved to another address.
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
  for (const event of events) effects.notify(event);
}

function bytesOf(message: HeartbeatMessage | undefined): number {
  if (message === undefined) return 0;
  const type = HEARTBEAT_MESSAGES.find((one) => one.type === message.type);
  return type?.sizeOf(message) ?? 0;
}

function isFarAhead(heartbeat: number, known: number): boolean {
  return heartbeat > Math.max(MAX_CLOCK_HEARTBEAT, known + MAX_AHEAD);
}
