/**
 * The hand-over of a store that ends: the keys that perhaps only this node has, and which of them have a copy.
 *
 *     written without copies ──────────────┬── begin ──▶ unsent ── a ticket for each key ── confirmed ──▶ none waits
 *     copies, asked for or confirmed here ─┘
 *
 * A node that confirms a key takes charge of it, and a node that ends confirms nothing. So a key moves from node to node until it is
 * at one that stays, however many end at once or one after the other.
 *
 *     recent ── 3 s ──▶ aged ── 30 s ──▶ forgotten
 *
 * Aged keys have almost certainly spread, but perhaps only to nodes that shut down too. Only time
 * in which another replica was reachable counts.
 * @module
 */
import type { StoreTurn } from "../anti-entropy/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { HandedOn } from "./map-events.ts";

/** Above the tickets of the application and of `CounterFolding`. */
const FIRST_TICKET = 0x40_0000_0000;
const TWO_32 = 0x1_0000_0000;
/** Older writes have been part of several comparisons. Three rounds. */
const RECENT_WRITE_MS = 3000;
/**
 * Keys of a map for which a node that ends asks for a copy: the latest so many, and up to as many
 * before them. All of them, written and copied, stay within `MAX_AWAITED`.
 */
const MAX_RECENT_WRITES = 8192;
/**
 * By then, members that had ended unnoticed no longer take the place of others in comparisons.
 * Longer than failure detection takes with the preset `lan`.
 */
const AGED_MS = 30_000;
/**
 * Keys written more than 3 s ago that a node hands on, too, when it ends. One slice of a hand-over.
 */
const MAX_AGED_WRITES = 128;

/** Keys that were written lately, and that perhaps only this node has. */
class RecentKeys {
  readonly #heardAt: () => Instant;
  readonly #overflowed: (now: Instant) => void;
  private aged: readonly string[] = [];
  /** Two generations, so that old keys are dropped together. */
  private older = new Set<string>();
  private newer = new Set<string>();
  /** When the newer generation began. */
  private since = -Infinity;
  private lastAt = -Infinity;

  /** `heardAt` is when another replica has last sent a message. `overflowed` is called when recent keys are dropped because there are too many. */
  constructor(heardAt: () => Instant, overflowed: (now: Instant) => void) {
    this.#heardAt = heardAt;
    this.#overflowed = overflowed;
  }

  /** Whether the latest key is still recent. */
  get hasRecent(): boolean {
    return this.#heardAt() - this.lastAt <= RECENT_WRITE_MS;
  }

  /** Whether it is recent or aged. */
  get hasAny(): boolean {
    return this.#heardAt() - this.lastAt <= AGED_MS;
  }

  /** A key was written. */
  add(key: string, now: Instant): void {
    const isOld = this.#heardAt() - this.since > RECENT_WRITE_MS;
    if (isOld || this.newer.size >= MAX_RECENT_WRITES) {
      if (!isOld && this.older.size > 0) this.#overflowed(now);
      this.#age(this.older);
      if (!this.hasRecent) this.#age(this.newer);
      this.older = this.hasRecent ? this.newer : new Set();
      this.newer = new Set();
      this.since = now;
    }
    this.newer.add(key);
    this.lastAt = now;
  }

  /** Returns the keys, and forgets them. */
  take(): { readonly recent: readonly Set<string>[]; readonly aged: Set<string> } {
    const generations = [this.older, this.newer];
    if (!this.hasRecent) for (const keys of generations) this.#age(keys);
    const taken = { recent: this.hasRecent ? generations : [], aged: new Set(this.aged) };
    [this.aged, this.older, this.newer] = [[], new Set(), new Set()];
    this.since = this.lastAt = -Infinity;
    return taken;
  }

  #age(keys: ReadonlySet<string>): void {
    // Half of these may be aged already.
    const latest = [...keys].slice(-2 * MAX_AGED_WRITES);
    this.aged = this.hasAny ? [...new Set([...this.aged, ...latest])].slice(-MAX_AGED_WRITES) : [];
  }
}

export class LastKeys {
  /** What this node has written without asking for copies. */
  readonly written: RecentKeys;
  /** What this node has confirmed, or has asked others to confirm. */
  readonly copied: RecentKeys;
  /** When this node last wrote a key. */
  wroteAt: number = -Infinity;
  readonly #heardAt: () => Instant;
  /** By ticket: whether the key is a recent one of `written`. */
  private readonly waiting = new Map<number, boolean>();
  /** The same for keys that have no ticket yet. A key can be in several sets: to unite them would take a long turn. */
  private unsent: (readonly [keys: Set<string>, areWritten: boolean])[] = [];
  private tickets = 0;
  /** When this node last got keys that are not listed here, such as those of a snapshot. It may have their only copy. */
  unlistedAt: number = -Infinity;
  /** The latest replica that was compared with this one, and was not copying the map. */
  matched: string | undefined;

  /** `heardAt` is when another replica has last sent a message. */
  constructor(heardAt: () => Instant) {
    this.#heardAt = heardAt;
    this.written = new RecentKeys(heardAt, (now) => (this.unlistedAt = now));
    this.copied = new RecentKeys(heardAt, (now) => (this.unlistedAt = now));
  }

  /** Whether there is something to hand on. */
  get hasAny(): boolean {
    return this.isWaiting || this.written.hasAny || this.copied.hasAny;
  }

  /** Whether some of it may be at this node alone. */
  get hasRecent(): boolean {
    return this.isWaiting || this.written.hasRecent || this.copied.hasRecent;
  }

  /** Whether keys wait for their copy. */
  get isWaiting(): boolean {
    return this.waiting.size > 0 || this.hasUnsent;
  }

  get hasUnsent(): boolean {
    return this.unsent.some(([keys]) => keys.size > 0);
  }

  /** The replica that was last seen to have all other keys. */
  get witness(): string | undefined {
    return this.#isListed ? this.matched : undefined;
  }

  /** Whether the keys that are not listed here have had time to spread. */
  get #isListed(): boolean {
    return this.#heardAt() - this.unlistedAt > RECENT_WRITE_MS;
  }

  /** The outcome if the hand-over ended now. */
  get outcome(): HandedOn {
    let unconfirmed = [...this.waiting.values()].filter(Boolean).length;
    const counted: Set<string>[] = [];
    for (const [keys, areWritten] of this.unsent) {
      if (!areWritten) continue;
      unconfirmed += counted.reduce(
        (rest, one) => rest.filter((key) => !one.has(key)),
        [...keys],
      ).length;
      counted.push(keys);
    }
    return { isComplete: this.#isListed && !this.isWaiting, unconfirmed };
  }

  /** The keys wait for a copy from now on. */
  begin({ rng }: StoreTurn): void {
    // An earlier run of this node may still get confirmations.
    if (this.tickets === 0) this.tickets = FIRST_TICKET + rng.below(TWO_32);
    const [written, copied] = [this.written.take(), this.copied.take()];
    for (const keys of written.recent) this.unsent.push([keys, true]);
    for (const keys of [...copied.recent, written.aged, copied.aged])
      this.unsent.push([keys, false]);
  }

  /** Removes each key from the unsent ones when the caller reads it. */
  *takeUnsent(): Iterable<readonly [key: string, isWritten: boolean]> {
    for (const [keys] of this.unsent) {
      for (const key of keys) {
        let isWritten = false;
        for (const [other, areWritten] of this.unsent) {
          if (other.delete(key) && areWritten) isWritten = true;
        }
        yield [key, isWritten];
      }
    }
    this.unsent = [];
  }

  /** After `begin`: one more confirmation is needed. Returns its ticket. */
  add(isWritten: boolean): number {
    this.waiting.set(++this.tickets, isWritten);
    return this.tickets;
  }

  has(ticket: number): boolean {
    return this.waiting.has(ticket);
  }

  /** Returns whether the ticket was one of these. */
  confirmed(ticket: number): boolean {
    return this.waiting.delete(ticket);
  }

  /** Nothing waits any more. Returns the tickets that did. */
  end(now: Instant): readonly number[] {
    const tickets = [...this.waiting.keys()];
    if (this.isWaiting) this.unlistedAt = now;
    this.waiting.clear();
    this.unsent = [];
    return tickets;
  }
}
