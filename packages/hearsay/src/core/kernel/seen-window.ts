/**
 * Detects duplicates with a sliding window over the broadcasts of each origin.
 *
 *     number   … 7  8  9  10  11  12          highest = 12
 *     seen     … ■  ■  □   ■   ■   ■
 *                └──── window ────┘
 *
 * Broadcasts that are older than the window count as seen, so a window needs only `SEEN_WINDOW / 8`
 * bytes.
 * @module
 */
import { restoreState, saveState, stateClass } from "./saved.ts";
import type { Saved } from "./saved.ts";
import type { Instant } from "./time.ts";

// The window takes 128 bytes for each origin. A broadcast is lost if a whole window of later
// broadcasts arrives before it.
/** The number of broadcasts that are remembered for each origin. */
export const SEEN_WINDOW = 1024;

const WORDS = SEEN_WINDOW / 32;

export type SavedSeenWindow = Saved;

export class SeenWindow {
  static {
    stateClass("SeenWindow", this);
  }

  readonly epoch: number;
  private highest = 0;
  /**
   * The first 32 bits of the window. `words` is allocated only when a higher number arrives,
   * because most origins send only a few broadcasts.
   */
  private firstWord = 0;
  private words: Uint32Array | undefined;

  constructor(epoch: number) {
    this.epoch = epoch;
  }

  /** Marks `number` as seen. Returns false if it was already marked, or is too old to tell. */
  mark(number: number): boolean {
    if (number > this.highest) this.advance(number);
    else if (number <= this.highest - SEEN_WINDOW) return false;
    const bit = 1 << (number & 31);
    const words = this.words;
    if (words === undefined) {
      const isNew = (this.firstWord & bit) === 0;
      this.firstWord |= bit;
      return isNew;
    }
    const word = (number % SEEN_WINDOW) >>> 5;
    if (((words[word] as number) & bit) !== 0) return false;
    words[word] = (words[word] as number) | bit;
    return true;
  }

  /** Whether `mark` would return false. */
  has(number: number): boolean {
    if (number > this.highest) return false;
    if (number <= this.highest - SEEN_WINDOW) return true;
    const word = this.words?.[(number % SEEN_WINDOW) >>> 5] ?? this.firstWord;
    return (word & (1 << (number & 31))) !== 0;
  }

  /** Returns the state as plain data. */
  save(): SavedSeenWindow {
    return saveState(this);
  }

  /** Restores a saved state into an empty window of the same epoch. */
  restore(saved: SavedSeenWindow): void {
    restoreState(this, saved);
  }

  /** Clears the bits that numbers up to `number` will reuse. */
  private advance(number: number): void {
    if (number >= 32) {
      const words = (this.words ??= Uint32Array.of(this.firstWord, ...new Uint32Array(WORDS - 1)));
      if (number - this.highest >= SEEN_WINDOW) words.fill(0);
      else {
        for (let next = this.highest + 1; next <= number; next++) {
          const word = (next % SEEN_WINDOW) >>> 5;
          words[word] = (words[word] as number) & ~(1 << (next & 31));
        }
      }
    }
    this.highest = number;
  }
}

// This time is longer than any broadcast is in flight. An origin that was evicted earlier would
// count as new again, and its broadcasts would circulate forever.
/** The milliseconds of silence after which an origin may be evicted in favor of another origin. */
export const ORIGIN_SILENT_MS = 60_000;

/** Whether a message has been seen before. */
export type Sighting = "new" | "repeated" | "tooManyOrigins";

export type SavedSeenOrigins = Saved;

interface OriginRow {
  readonly origin: string;
  window: SeenWindow;
  /**
   * The window of the origin's previous process. After a quick restart, broadcasts from both
   * processes are in flight.
   */
  former: SeenWindow | undefined;
  at: Instant;
}

/**
 * The windows of a bounded number of origins. An origin that has been silent for a long time can be
 * evicted.
 */
export class SeenOrigins {
  static {
    stateClass("SeenOrigins", this);
  }

  private readonly max: number;
  /**
   * All origins except `last`, starting with the least recently seen. The map is created when a
   * second origin appears.
   */
  private others: Map<string, OriginRow> | undefined;
  /**
   * The most recently seen origin. It is kept separately to save a lookup, because consecutive
   * broadcasts often have the same origin.
   */
  private last: OriginRow | undefined;
  private evictions = 0;

  constructor(max: number) {
    this.max = max;
  }

  /** The number of origins that are remembered. */
  get size(): number {
    return (this.others?.size ?? 0) + (this.last === undefined ? 0 : 1);
  }

  /** The number of origins that were evicted. */
  get givenUp(): number {
    return this.evictions;
  }

  /** Whether this broadcast has been seen, or is too old to tell. */
  has(origin: string, epoch: number, number: number): boolean {
    const last = this.last;
    const row = last?.origin === origin ? last : this.others?.get(origin);
    const window = row !== undefined && epoch < row.window.epoch ? row.former : row?.window;
    if (window === undefined || window.epoch < epoch) return false;
    return window.epoch > epoch || window.has(number);
  }

  /**
   * Records a broadcast, and returns whether it is new. Only broadcasts from the origin's last two
   * processes can be new.
   */
  see(origin: string, epoch: number, number: number, now: Instant): Sighting {
    const last = this.last;
    const known = last?.origin === origin ? last : this.others?.get(origin);
    if (known === undefined && !this.ensureCapacity(now)) return "tooManyOrigins";
    const row = known ?? { origin, window: new SeenWindow(epoch), former: undefined, at: now };
    const window = windowOf(row, epoch);
    if (window === undefined) return "repeated";
    row.at = now;
    if (row !== last) this.touch(row);
    return window.mark(number) ? "new" : "repeated";
  }

  /** Returns the state as plain data. */
  save(): SavedSeenOrigins {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: SavedSeenOrigins): void {
    restoreState(this, saved);
  }

  /** Marks a row as the most recently seen. */
  private touch(row: OriginRow): void {
    this.others?.delete(row.origin);
    const last = this.last;
    if (last !== undefined) (this.others ??= new Map<string, OriginRow>()).set(last.origin, last);
    this.last = row;
  }

  private ensureCapacity(now: Instant): boolean {
    if (this.size < this.max) return true;
    const [leastRecent] = this.others?.values() ?? [];
    const silent = leastRecent ?? this.last;
    if (silent === undefined || now - silent.at < ORIGIN_SILENT_MS) return false;
    if (silent === this.last) this.last = undefined;
    else this.others?.delete(silent.origin);
    this.evictions++;
    return true;
  }
}

/**
 * Returns the window for the process with this epoch, and creates it if necessary. Returns
 * `undefined` if the process is older than the origin's last two processes.
 */
function windowOf(row: OriginRow, epoch: number): SeenWindow | undefined {
  if (row.window.epoch < epoch) {
    row.former = row.window;
    row.window = new SeenWindow(epoch);
  }
  if (row.window.epoch === epoch) return row.window;
  if (row.former === undefined || row.former.epoch < epoch) row.former = new SeenWindow(epoch);
  return row.former.epoch === epoch ? row.former : undefined;
}
