/**
 * Deletes the vote files of job and lock rings that have ended, so that jobs with constantly
 * changing names do not fill the disk.
 * @see docs/protocols/recovery.md
 * @module
 */
import { later, MINUTE_MS } from "../../../core/kernel/index.ts";
import { ringKindOf, votesObsoleteAtMs } from "../protocol/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import type { VoterFiles } from "./voter-file.ts";

/**
 * The interval is long enough for a node that has just started to learn which rings continue on
 * other members.
 */
const SWEEP_INTERVAL_MS = 10 * MINUTE_MS;

export class ObsoleteVotes {
  readonly #files: VoterFiles;
  readonly #clock: Clock;
  readonly #isInUse: (ring: string) => boolean;
  readonly #candidates = new Set<string>();
  /** Cancels the sweep's timer. It is set while a sweep is scheduled or running. */
  #cancel: (() => void) | undefined;
  #isClosed = false;

  /** @param isInUse Returns whether a ring is open on this node or on another member. */
  constructor(files: VoterFiles, clock: Clock, isInUse: (ring: string) => boolean) {
    this.#files = files;
    this.#clock = clock;
    this.#isInUse = isInUse;
  }

  /**
   * Call this for each vote file that the node finds at startup, and for each ring that the node
   * leaves.
   */
  consider(ring: string): void {
    if (this.#isClosed || ringKindOf(ring) === "map") return;
    this.#candidates.add(ring);
    this.#schedule();
  }

  end(): void {
    this.#isClosed = true;
    this.#candidates.clear();
    this.#cancel?.();
  }

  #schedule(): void {
    if (this.#candidates.size === 0) return;
    const at = later(this.#clock.now(), SWEEP_INTERVAL_MS);
    this.#cancel ??= this.#clock.wake(at, () => void this.#sweep());
  }

  /**
   * Processes one file at a time and stops at the first failure, so that a broken disk causes only
   * one report per sweep.
   */
  async #sweep(): Promise<void> {
    for (const ring of Array.from(this.#candidates)) {
      if (this.#isInUse(ring) || !this.#candidates.delete(ring)) continue;
      if (await this.#files.open(ring)?.deleteIf((state) => this.#review(ring, state))) continue;
      this.consider(ring);
      break;
    }
    this.#cancel = undefined;
    this.#schedule();
  }

  /** Returns whether the file is obsolete. A file that will become obsolete stays a candidate. */
  #review(ring: string, state: Uint8Array): boolean {
    const atMs = votesObsoleteAtMs(ring, state);
    if (atMs === undefined || this.#isClosed) return false;
    if (1000 * this.#clock.epochSeconds() >= atMs && !this.#isInUse(ring)) return true;
    this.consider(ring);
    return false;
  }
}
