/**
 * The watched members, and the newest heartbeat of each.
 *
 *     add ──▶ alive ──▶ suspected ──▶ failed ──▶ (gone: forgotten)
 *               ▲           │            │
 *               └── heard ──┴────────────┘
 *
 * Heartbeats only grow, and the greater one wins. Those of failed members are not sent, so that
 * they do not circulate for ever.
 * @module
 */
import type { Instant, PeerId } from "../kernel/index.ts";
import { LARGEST_HEARTBEAT, MESSAGE_BYTES, partSize } from "./wire.ts";
import type { Heartbeat, Heartbeats } from "./wire.ts";

/** The result of a heartbeat: only `newer` changes anything. */
export type Merged = "newer" | "old" | "unknownMember" | "farAhead";

/**
 * The largest first heartbeat that a clock gives until the year 2098, with rounds of 10 ms. Clocks
 * may be wrong by decades, so all heartbeats up to this are accepted.
 */
const MAX_CLOCK_HEARTBEAT = 406_000_000_000;
/**
 * Larger heartbeats may be this far ahead of the known one. 2^31, so that one lie cannot use up the
 * numbers.
 */
const MAX_AHEAD = 2_147_483_648;

export interface HeartbeatRow {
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

export interface SavedTable {
  readonly heartbeat: number;
  readonly rows: readonly HeartbeatRow[];
}

export class HeartbeatTable {
  readonly self: string;
  readonly #rows = new Map<string, HeartbeatRow>();
  #heartbeat: number;

  /** @param heartbeat the first own one: more than in any earlier run, if the clock is right */
  constructor(self: string, heartbeat: number) {
    this.self = self;
    this.#heartbeat = Math.min(heartbeat, LARGEST_HEARTBEAT);
  }

  /** This node's heartbeat. */
  get heartbeat(): number {
    return this.#heartbeat;
  }

  get rows(): Iterable<HeartbeatRow> {
    return this.#rows.values();
  }

  get(name: string): HeartbeatRow | undefined {
    return this.#rows.get(name);
  }

  add(name: string, peer: PeerId, now: Instant): HeartbeatRow {
    const row: HeartbeatRow = {
      name,
      peer,
      heartbeat: -1,
      state: "alive",
      heardAt: now,
      settledAt: now,
      gone: false,
    };
    this.#rows.set(name, row);
    return row;
  }

  delete(row: HeartbeatRow): void {
    this.#rows.delete(row.name);
  }

  beat(): void {
    if (this.#heartbeat < LARGEST_HEARTBEAT) this.#heartbeat++;
  }

  merge({ name, heartbeat }: Heartbeat): Merged {
    if (name === this.self) return this.#mergeOwn(heartbeat);
    const row = this.#rows.get(name);
    if (row === undefined) return "unknownMember";
    if (heartbeat <= row.heartbeat) return "old";
    if (isFarAhead(heartbeat, row.heartbeat)) return "farAhead";
    row.heartbeat = heartbeat;
    return "newer";
  }

  /**
   * The table as at most `max` messages; a larger table rotates over the rounds. Each message has
   * this node's heartbeat.
   */
  messages(packetBytes: number, max: number, round: number): Heartbeats[] {
    const own: Heartbeat = { name: this.self, heartbeat: this.#heartbeat };
    const room = packetBytes - MESSAGE_BYTES - partSize.entry(own);
    const parts: Heartbeat[][] = [[own]];
    let used = 0;
    for (const { name, heartbeat, state } of this.#rows.values()) {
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
    return rotate(parts, max, round).map((entries) => ({ type: "heartbeats", entries }));
  }

  save(): SavedTable {
    return { heartbeat: this.#heartbeat, rows: Array.from(this.#rows.values(), copyOf) };
  }

  restore({ heartbeat, rows }: SavedTable): void {
    this.#heartbeat = heartbeat;
    for (const row of rows) this.#rows.set(row.name, copyOf(row));
  }

  /**
   * Other nodes know a greater heartbeat of this one, from an earlier run before the clock was set
   * back, or from a liar. It continues above that.
   */
  #mergeOwn(heartbeat: number): Merged {
    if (heartbeat <= this.#heartbeat) return "old";
    if (isFarAhead(heartbeat, this.#heartbeat)) return "farAhead";
    this.#heartbeat = heartbeat;
    return "old";
  }
}

function isFarAhead(heartbeat: number, known: number): boolean {
  return heartbeat > Math.max(MAX_CLOCK_HEARTBEAT, known + MAX_AHEAD);
}

function copyOf(row: HeartbeatRow): HeartbeatRow {
  return { ...row };
}

/** At most `max` parts, starting where the previous round has ended. */
export function rotate<T>(parts: readonly T[], max: number, round: number): readonly T[] {
  if (parts.length <= max) return parts;
  const first = (round * max) % parts.length;
  return [...parts.slice(first), ...parts.slice(0, first)].slice(0, max);
}
