/**
 * The keys of this node, and how far they have spread.
 *
 *     declared ──▶ waits for a multicast ──▶ in the multicast ──▶ settled
 *
 * One multicast is under way at a time, so changes that come fast travel together. The first is a
 * survey, which asks for all rows. If the tree has relays, it has no keys: a member must know the
 * others with a key before they use it as a relay.
 * @module
 */
import { LazySet } from "../../core/kernel/index.ts";
import type { Rng } from "../../core/kernel/index.ts";
import type { DirectoryRow, RowChanges } from "./wire.ts";

/**
 * Versions for each second since 1970: a process begins above those of the one before it. A million
 * changes a second, and versions stay safe integers.
 */
const VERSIONS_A_SECOND: number = 1 << 20;

export class OwnRow {
  readonly member: string;
  /** 0 until this node has a row. */
  version = 0;
  /** Whether a survey has asked all members for their rows. */
  isComplete = false;
  readonly #epoch: number;
  private readonly keys = new LazySet<string>();
  private waiting: Set<string> = new LazySet();
  private underWay: ReadonlySet<string> | undefined;
  private run = 0;
  /** The version of the latest multicast; 0 if the next one is a survey. */
  private base = 0;

  constructor(member: string, epoch: number) {
    this.member = member;
    this.#epoch = epoch;
  }

  /** Whether a multicast can begin, and has something to say. */
  get isDue(): boolean {
    return this.underWay === undefined && this.version > this.base;
  }

  get row(): DirectoryRow {
    return { member: this.member, version: this.version, run: this.run, keys: [...this.keys] };
  }

  isSettled(key: string): boolean {
    return this.isComplete && !this.waiting.has(key) && this.underWay?.has(key) !== true;
  }

  /** The version of this row that the origin of these changes must have before they count as settled; 0 if it needs none. */
  versionFor({ base, keys }: RowChanges, hasRelays: boolean): number {
    if (keys.some((key) => this.keys.has(key))) return this.version;
    if (base !== 0 || this.keys.size === 0) return 0;
    if (!hasRelays) return this.version;
    // Keys that were in no multicast yet will reach the origin in their own. Otherwise nodes that start
    // together would all ask each other.
    return this.base > this.run ? this.base : 0;
  }

  /** Begins a run above a version that other nodes have, unless the present run has reached it. */
  raiseAbove(version: number, rng: Rng): void {
    if (this.version > 0 && this.version >= version) return;
    const min = Math.max(this.#epoch * VERSIONS_A_SECOND, version);
    this.version = this.run = min + 1 + rng.below(VERSIONS_A_SECOND / 2);
    this.restartSurvey();
  }

  /** The next multicast is a survey, and the whole row is declared again. */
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

  /** With `hidesKeys`, a survey has no keys, and the whole row follows in a second multicast. */
  beginMulticast(hidesKeys: boolean): RowChanges {
    const { member, version } = this;
    const [base, run] = [this.base, this.run];
    if (base === 0 && hidesKeys) {
      this.underWay = new Set();
      this.base = run;
      return { member, version: run, run, keys: [], base, closed: [] };
    }
    const changed = [...this.waiting];
    const isWhole = base === 0 || base === run;
    const keys = isWhole ? [...this.keys] : changed.filter((key) => this.keys.has(key));
    const closed = isWhole ? [] : changed.filter((key) => !this.keys.has(key));
    this.underWay = this.waiting;
    this.waiting = new Set();
    this.base = version;
    return { member, version, run, keys, base, closed };
  }

  endMulticast(): void {
    this.underWay = undefined;
    this.isComplete = this.base !== 0;
  }
}
