/**
 * This node's own row: its keys, and how far they have spread.
 *
 *     declared ──▶ waits for a multicast ──▶ in the multicast ──▶ settled
 *
 * Only one multicast is in flight at a time, so changes in quick succession are batched. The first
 * multicast is a survey, which asks for all rows. If the tree has relays, the survey carries no
 * keys, because a member must know the other members with a key before they use it as a relay for
 * that key.
 * @module
 */
import { LazySet } from "../../core/kernel/index.ts";
import type { ReadableSet, Rng } from "../../core/kernel/index.ts";
import type { DirectoryRow, RowChanges } from "./wire.ts";

/**
 * The number of versions that are reserved for each second since 1970, so that a process starts
 * above the versions of its predecessor. It allows a million changes a second, and keeps versions
 * within the safe integers.
 */
const VERSIONS_A_SECOND: number = 1 << 20;

export class OwnRow {
  readonly member: string;
  /** The version of the row, or 0 until this node has a row. */
  version = 0;
  /** Whether a survey has asked all members for their rows. */
  isComplete = false;
  readonly #epoch: number;
  private readonly keys = new LazySet<string>();
  private waiting: LazySet<string> = new LazySet();
  private inFlight: ReadableSet<string> | undefined;
  private firstVersion = 0;
  /** The version of the latest multicast, or 0 if the next multicast is a survey. */
  private base = 0;

  constructor(member: string, epoch: number) {
    this.member = member;
    this.#epoch = epoch;
  }

  /** Whether there are changes to send and no multicast is in flight. */
  get isDue(): boolean {
    return this.inFlight === undefined && this.version > this.base;
  }

  get row(): DirectoryRow {
    return {
      member: this.member,
      version: this.version,
      run: this.firstVersion,
      keys: [...this.keys],
    };
  }

  has(key: string): boolean {
    return this.keys.has(key);
  }

  isSettled(key: string): boolean {
    return this.isComplete && !this.waiting.has(key) && this.inFlight?.has(key) !== true;
  }

  /**
   * Returns the version of this row that the origin of these changes must have before the changes
   * count as settled, or 0 if the origin does not need this row.
   */
  versionFor({ base, keys }: RowChanges, hasRelays: boolean): number {
    if (keys.some((key) => this.keys.has(key))) return this.version;
    if (base !== 0 || this.keys.size === 0) return 0;
    if (!hasRelays) return this.version;
    // The origin need not fetch keys that have not been multicast yet, because their own multicast
    // will reach it. Otherwise, nodes that start together would all request each other's rows.
    return this.base > this.firstVersion ? this.base : 0;
  }

  /**
   * Starts a new series of versions above a version that other nodes have, unless this row has
   * already reached that version.
   */
  raiseAbove(version: number, rng: Rng): void {
    if (this.version > 0 && this.version >= version) return;
    const min = Math.max(this.#epoch * VERSIONS_A_SECOND, version);
    this.version = this.firstVersion = min + 1 + rng.below(VERSIONS_A_SECOND / 2);
    this.restartSurvey();
  }

  /** Makes the next multicast a survey, and declares the whole row again. */
  restartSurvey(): void {
    this.base = 0;
    this.isComplete = false;
    for (const key of this.keys) this.waiting.add(key);
    if (this.waiting.size > 0) this.version++;
  }

  declare(key: string, isOpen: boolean): void {
    if (isOpen) this.keys.add(key);
    else if (!this.keys.delete(key)) return;
    this.waiting.add(key);
    this.version++;
  }

  /**
   * Returns the changes for the next multicast. With `hidesKeys`, a survey carries no keys, and the
   * whole row follows in a second multicast.
   */
  beginMulticast(hidesKeys: boolean): RowChanges {
    const { member, version } = this;
    const [base, firstVersion] = [this.base, this.firstVersion];
    if (base === 0 && hidesKeys) {
      this.inFlight = new Set();
      this.base = firstVersion;
      return { member, version: firstVersion, run: firstVersion, keys: [], base, closed: [] };
    }
    const changed = [...this.waiting];
    const isWhole = base === 0 || base === firstVersion;
    const keys = isWhole ? [...this.keys] : changed.filter((key) => this.keys.has(key));
    const closed = isWhole ? [] : changed.filter((key) => !this.keys.has(key));
    this.inFlight = this.waiting;
    this.waiting = new LazySet();
    this.base = version;
    return { member, version, run: firstVersion, keys, base, closed };
  }

  /** Returns the keys whose changes the multicast has carried. */
  endMulticast(): Iterable<string> {
    const keys = this.inFlight ?? [];
    this.inFlight = undefined;
    this.isComplete = this.base !== 0;
    return keys;
  }
}
