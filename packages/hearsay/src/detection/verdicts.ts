/**
 * The verdicts of a node on the members: alive, silent, failed.
 *
 *     heartbeats ──▶ HeartbeatTable ──▶ SilenceDetector ── level > limit ──▶ failed
 *                                                       └─ gems ─▶ suspected ─▶ SuspectMatrix ── all agree ──▶ failed
 *
 * Times are of a clock that stands still while this node is late. Changes are returned as a list,
 * after everything is settled.
 * @module
 */
import { later } from "../kernel/index.ts";
import type { Instant, PeerId, Saved, TenantEffects } from "../kernel/index.ts";
import type { DetectionConfig } from "./config.ts";
import type { JudgementEvent } from "./events.ts";
import { HeartbeatTable } from "./heartbeat-table.ts";
import type { HeartbeatRow, SavedTable } from "./heartbeat-table.ts";
import { PhiDetector } from "./phi-accrual.ts";
import { TimeoutDetector } from "./silence-detector.ts";
import type { SilenceDetector } from "./silence-detector.ts";
import { SuspectMatrix } from "./suspect-matrix.ts";
import type { SavedMatrix } from "./suspect-matrix.ts";
import type { Heartbeat, Heartbeats, SuspicionReport } from "./wire.ts";

/** The verdict on a member. */
export interface Judgement {
  readonly name: string;
  readonly state: "alive" | "suspected" | "failed";
  /** Its newest heartbeat; `undefined` before the first. */
  readonly heartbeat: number | undefined;
  /** Time without a newer heartbeat, excluding this node's own pauses. */
  readonly silentMs: number;
  /** The evidence: ms of silence, or φ. */
  readonly level: number;
  /** The level above which silence is too long. */
  readonly limit: number;
}

export interface SavedVerdicts {
  readonly table: SavedTable;
  readonly detector: Saved;
  readonly matrix: SavedMatrix | undefined;
}

type Failed = Extract<JudgementEvent, { state: "failed" }>;
type Counts = Pick<TenantEffects, "drop">;

/** T_cleanup is twice T_fail, as in van Renesse et al. 1998. */
const CLEANUP = 2;
/**
 * Rounds by which a row's stamp may be ahead of its owner's known heartbeat. Far more than gossip
 * delays a heartbeat.
 */
const STAMPS_AHEAD = 64;

export class Verdicts {
  readonly #config: DetectionConfig;
  readonly #table: HeartbeatTable;
  readonly #detector: SilenceDetector;
  readonly #matrix: SuspectMatrix | undefined;

  constructor(self: string, firstHeartbeat: number, config: DetectionConfig) {
    const { detector, failMs, phi } = config;
    this.#config = config;
    this.#table = new HeartbeatTable(self, firstHeartbeat);
    this.#detector = detector === "phi" ? new PhiDetector(phi) : new TimeoutDetector(failMs);
    if (detector === "gems") this.#matrix = new SuspectMatrix(CLEANUP * failMs);
  }

  get self(): string {
    return this.#table.self;
  }

  get rows(): Iterable<HeartbeatRow> {
    return this.#table.rows;
  }

  get(name: string): HeartbeatRow | undefined {
    return this.#table.get(name);
  }

  judgementOf({ name, state, heartbeat, heardAt }: HeartbeatRow, now: Instant): Judgement {
    return {
      name,
      state,
      heartbeat: heartbeat < 0 ? undefined : heartbeat,
      silentMs: Math.max(0, now - heardAt),
      level: this.#detector.level(name, now),
      limit: this.#detector.limit,
    };
  }

  watch(name: string, peer: PeerId, now: Instant): void {
    this.#table.add(name, peer, now);
    this.#detector.watch(name, now);
  }

  forget(row: HeartbeatRow): void {
    this.#table.delete(row);
    this.#detector.forget(row.name);
    this.#matrix?.forget(row.name);
  }

  /** Members that failed long ago, here and in membership. */
  settled(now: Instant): HeartbeatRow[] {
    return Array.from(this.#table.rows).filter(({ state, gone, settledAt }) => {
      return state === "failed" && gone && now >= settledAt;
    });
  }

  /**
   * One round: raises this node's heartbeat, and suspects or fails the members that are silent for
   * too long.
   */
  tick(now: Instant): JudgementEvent[] {
    this.#table.beat();
    const { limit } = this.#detector;
    const events: JudgementEvent[] = [];
    for (const row of this.#table.rows) {
      if (row.state !== "alive") continue;
      const level = this.#detector.level(row.name, now);
      if (level <= limit) continue;
      const reason = { type: "silent", level, limit } as const;
      if (this.#matrix === undefined) {
        events.push(this.#fail(row, reason, now));
      } else {
        row.state = "suspected";
        events.push({ type: "judgement", state: "suspected", ...this.#facts(row, now), reason });
      }
    }
    this.#matrix?.set(this.self, this.#table.heartbeat, this.#ownSuspects(now), now);
    this.#decide(now, events);
    return events;
  }

  /** Merges a peer's table. The greater heartbeat wins. */
  mergeHeartbeats(entries: readonly Heartbeat[], now: Instant, counts: Counts): JudgementEvent[] {
    const events: JudgementEvent[] = [];
    for (const entry of entries) {
      const merged = this.#table.merge(entry);
      if (merged === "unknownMember" || merged === "farAhead") counts.drop(merged);
      if (merged !== "newer") continue;
      const row = this.#table.get(entry.name) as HeartbeatRow;
      if (row.state !== "alive") {
        const reason = { type: "heard" } as const;
        events.push({ type: "judgement", state: "alive", ...this.#facts(row, now), reason });
      }
      row.state = "alive";
      row.heardAt = now;
      this.#detector.heard(row.name, now);
    }
    return events;
  }

  /** Suspicions of others, as `by` has received them. */
  mergeSuspicions(
    message: SuspicionReport,
    by: string,
    now: Instant,
    counts: Counts,
  ): JudgementEvent[] {
    const matrix = this.#matrix;
    // A node with another detector ignores them.
    if (matrix === undefined) return [];
    const { suspects, rows, decided } = message;
    const among = suspects.map((name) => {
      return name === this.self || this.#table.get(name) !== undefined ? name : undefined;
    });
    if (among.includes(undefined)) counts.drop("unknownMember");
    for (const row of rows) {
      const voter = this.#table.get(row.by);
      if (voter === undefined || voter.state === "failed") continue;
      if (row.stamp > voter.heartbeat + STAMPS_AHEAD) counts.drop("farAhead");
      else matrix.merge(row, among, now);
    }
    const events: JudgementEvent[] = [];
    for (const name of decided) {
      const row = this.#table.get(name);
      // A node that does not find a member silent itself ignores the suspicions of others.
      if (row?.state === "suspected") events.push(this.#fail(row, { type: "told", by }, now));
    }
    this.#decide(now, events);
    return events;
  }

  /** This node's table as packets. A large table rotates over the rounds. */
  tables(round: number): Heartbeats[] {
    const { packetBytes, maxPackets } = this.#config;
    return this.#table.messages(packetBytes, maxPackets, round);
  }

  /** Suspicions, in packets; none as long as there are none. */
  suspicions(round: number, now: Instant): SuspicionReport[] {
    const { packetBytes, maxPackets } = this.#config;
    if (this.#matrix === undefined) return [];
    const decided: string[] = [];
    for (const { name, state, settledAt } of this.#table.rows) {
      if (state === "failed" && now < settledAt) decided.push(name);
    }
    return this.#matrix.messages(decided, packetBytes, maxPackets, round, now);
  }

  save(): SavedVerdicts {
    return {
      table: this.#table.save(),
      detector: this.#detector.save(),
      matrix: this.#matrix?.save(),
    };
  }

  restore({ table, detector, matrix }: SavedVerdicts): void {
    this.#table.restore(table);
    this.#detector.restore(detector);
    if (matrix !== undefined) this.#matrix?.restore(matrix);
  }

  #fail(row: HeartbeatRow, reason: Failed["reason"], now: Instant): Failed {
    row.state = "failed";
    row.settledAt = later(row.heardAt, CLEANUP * (now - row.heardAt));
    this.#matrix?.removeVoter(row.name);
    return { type: "judgement", state: "failed", ...this.#facts(row, now), reason };
  }

  #facts(
    { name, heardAt }: HeartbeatRow,
    now: Instant,
  ): Pick<Failed, "name" | "detector" | "silentMs"> {
    return { name, detector: this.#config.detector, silentMs: now - heardAt };
  }

  /** Members reported as silent, without those that failed long ago. */
  #ownSuspects(now: Instant): Set<string> {
    const suspects = new Set<string>();
    for (const { name, state, settledAt } of this.#table.rows) {
      if (state === "suspected" || (state === "failed" && now < settledAt)) suspects.add(name);
    }
    return suspects;
  }

  /**
   * Consensus: whether all members that this node does not suspect find a member silent, like this
   * node.
   */
  #decide(now: Instant, events: JudgementEvent[]): void {
    const matrix = this.#matrix;
    if (matrix === undefined) return;
    const suspected: HeartbeatRow[] = [];
    const voters = [this.self];
    let members = 1;
    for (const row of this.#table.rows) {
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
}
