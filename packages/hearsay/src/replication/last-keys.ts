/**
 * The hand-over of a store that ends: the keys that perhaps only this node has, and which of them have a copy.
 *
 *     written without copies ──────────────┬── begin ──▶ unsent ── a ticket for each key ── confirmed ──▶ none waits
 *     copies, asked for or confirmed here ─┘
 *
 * A node that confirms a key takes charge of it, and a node that ends confirms nothing. So a key moves from node to node until it is
 * at one that stays, however many end at once or one after the other.
 * @module
 */
import type { StoreTurn } from "../anti-entropy/index.ts";
import type { Instant } from "../kernel/index.ts";
import type { HandedOn } from "./map-events.ts";
import { RECENT_WRITE_MS, RecentKeys } from "./recent-keys.ts";
import type { SavedRecentKeys } from "./recent-keys.ts";

export interface SavedLastKeys {
  readonly written: SavedRecentKeys;
  readonly copied: SavedRecentKeys;
  readonly waiting: readonly (readonly [ticket: number, isWritten: boolean])[];
  readonly unsent: readonly (readonly [keys: readonly string[], areWritten: boolean])[];
  readonly tickets: number;
  readonly unlistedAt: number;
  readonly matched: string | undefined;
  readonly wroteAt: number;
}

/** Above the tickets of the application and of `Folding`. */
const FIRST_TICKET = 0x40_0000_0000;
const TWO_32 = 0x1_0000_0000;

export class LastKeys {
  /** What this node has written without asking for copies. */
  readonly written: RecentKeys;
  /** What this node has confirmed, or has asked others to confirm. */
  readonly copied: RecentKeys;
  /** When this node last wrote a key. */
  wroteAt: number = -Infinity;
  readonly #heardAt: () => Instant;
  /** By ticket: whether the key is a recent one of `written`. */
  readonly #waiting = new Map<number, boolean>();
  /** The same for keys that have no ticket yet. A key can be in several sets: to unite them would take a long turn. */
  #unsent: (readonly [keys: Set<string>, areWritten: boolean])[] = [];
  #tickets = 0;
  #unlistedAt = -Infinity;
  #matched: string | undefined;

  /** `heardAt` is when another replica has last sent a message. */
  constructor(heardAt: () => Instant) {
    this.#heardAt = heardAt;
    this.written = new RecentKeys(heardAt, (now) => this.unlisted(now));
    this.copied = new RecentKeys(heardAt, (now) => this.unlisted(now));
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
    return this.#waiting.size > 0 || this.hasUnsent;
  }

  get hasUnsent(): boolean {
    return this.#unsent.some(([keys]) => keys.size > 0);
  }

  /** When this node last got keys that are not listed here. */
  get unlistedAt(): number {
    return this.#unlistedAt;
  }

  /** The replica that was last seen to have all other keys. */
  get witness(): string | undefined {
    return this.#isListed ? this.#matched : undefined;
  }

  /** Whether the keys that are not listed here have had time to spread. */
  get #isListed(): boolean {
    return this.#heardAt() - this.#unlistedAt > RECENT_WRITE_MS;
  }

  /** The outcome if the hand-over ended now. */
  get outcome(): HandedOn {
    let unconfirmed = [...this.#waiting.values()].filter(Boolean).length;
    const counted: Set<string>[] = [];
    for (const [keys, areWritten] of this.#unsent) {
      if (!areWritten) continue;
      unconfirmed += counted.reduce(
        (rest, one) => rest.filter((key) => !one.has(key)),
        [...keys],
      ).length;
      counted.push(keys);
    }
    return { isComplete: this.#isListed && !this.isWaiting, unconfirmed };
  }

  /** This node may have the only copy of keys that are not listed here, such as those of a snapshot. */
  unlisted(now: Instant): void {
    this.#unlistedAt = now;
  }

  /** A replica that is not copying the map has been compared with this one. */
  matched(holder: string): void {
    this.#matched = holder;
  }

  /** The keys wait for a copy from now on. */
  begin({ rng }: StoreTurn): void {
    // An earlier run of this node may still get confirmations.
    if (this.#tickets === 0) this.#tickets = FIRST_TICKET + rng.below(TWO_32);
    const [written, copied] = [this.written.take(), this.copied.take()];
    for (const keys of written.recent) this.#unsent.push([keys, true]);
    for (const keys of [...copied.recent, written.aged, copied.aged])
      this.#unsent.push([keys, false]);
  }

  /** Removes each key from the unsent ones when the caller reads it. */
  *takeUnsent(): Iterable<readonly [key: string, isWritten: boolean]> {
    for (const [keys] of this.#unsent) {
      for (const key of keys) {
        let isWritten = false;
        for (const [other, areWritten] of this.#unsent) {
          if (other.delete(key) && areWritten) isWritten = true;
        }
        yield [key, isWritten];
      }
    }
    this.#unsent = [];
  }

  /** After `begin`: one more confirmation is needed. Returns its ticket. */
  add(isWritten: boolean): number {
    this.#waiting.set(++this.#tickets, isWritten);
    return this.#tickets;
  }

  has(ticket: number): boolean {
    return this.#waiting.has(ticket);
  }

  /** Returns whether the ticket was one of these. */
  confirmed(ticket: number): boolean {
    return this.#waiting.delete(ticket);
  }

  /** Nothing waits any more. Returns the tickets that did. */
  end(now: Instant): readonly number[] {
    const tickets = [...this.#waiting.keys()];
    if (this.isWaiting) this.unlisted(now);
    this.#waiting.clear();
    this.#unsent = [];
    return tickets;
  }

  save(): SavedLastKeys {
    return {
      written: this.written.save(),
      copied: this.copied.save(),
      waiting: [...this.#waiting],
      unsent: this.#unsent.map(([keys, areWritten]) => [[...keys], areWritten]),
      tickets: this.#tickets,
      unlistedAt: this.#unlistedAt,
      matched: this.#matched,
      wroteAt: this.wroteAt,
    };
  }

  restore(saved: SavedLastKeys): void {
    const { written, copied, waiting, unsent, tickets, unlistedAt, matched, wroteAt } = saved;
    this.wroteAt = wroteAt;
    this.#matched = matched;
    this.written.restore(written);
    this.copied.restore(copied);
    for (const [ticket, isWritten] of waiting) this.#waiting.set(ticket, isWritten);
    this.#unsent = unsent.map(([keys, areWritten]) => [new Set(keys), areWritten]);
    this.#tickets = tickets;
    this.#unlistedAt = unlistedAt;
  }
}
