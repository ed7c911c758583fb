/**
 * The keys that perhaps only this node has, and how far they are handed on when its store ends.
 *
 *     written without copies ──────────────┬── begin ──▶ a ticket for each key ── confirmed ──▶ none waits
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
  readonly tickets: number;
  readonly unlistedAt: number;
}

/** Above the tickets of the application and of `Folding`. */
const FIRST_TICKET = 0x40_0000_0000;
const TWO_32 = 0x1_0000_0000;

export class LastKeys {
  /** What this node has written without asking for copies. */
  readonly written: RecentKeys;
  /** What this node has confirmed, or has asked others to confirm. */
  readonly copied: RecentKeys;
  readonly #heardAt: () => Instant;
  /** By ticket: whether the key is a recent one of `written`. */
  readonly #waiting = new Map<number, boolean>();
  #tickets = 0;
  #unlistedAt = -Infinity;

  /** `heardAt` is when another holder has last sent a message. */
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
    return this.#waiting.size > 0;
  }

  /** The outcome if the hand-over ended now. */
  get outcome(): HandedOn {
    const isListed = this.#heardAt() - this.#unlistedAt > RECENT_WRITE_MS;
    const unconfirmed = [...this.#waiting.values()].filter((isWritten) => isWritten).length;
    return { isComplete: isListed && !this.isWaiting, unconfirmed };
  }

  /** This node may have the only copy of keys that are not listed here, such as those of a snapshot. */
  unlisted(now: Instant): void {
    this.#unlistedAt = now;
  }

  /** The keys wait for a copy from now on. Returns their tickets. */
  begin(exists: (key: string) => boolean, { rng }: StoreTurn): ReadonlyMap<string, number> {
    // An earlier run of this node may still get confirmations.
    if (this.#tickets === 0) this.#tickets = FIRST_TICKET + rng.below(TWO_32);
    const [written, copied] = [this.written.take(), this.copied.take()];
    const keys = new Set([...written.recent, ...copied.recent, ...written.aged, ...copied.aged]);
    return new Map([...keys].filter(exists).map((key) => [key, this.add(written.recent.has(key))]));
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
    this.#waiting.clear();
    if (tickets.length > 0) this.unlisted(now);
    return tickets;
  }

  save(): SavedLastKeys {
    return {
      written: this.written.save(),
      copied: this.copied.save(),
      waiting: [...this.#waiting],
      tickets: this.#tickets,
      unlistedAt: this.#unlistedAt,
    };
  }

  restore({ written, copied, waiting, tickets, unlistedAt }: SavedLastKeys): void {
    this.written.restore(written);
    this.copied.restore(copied);
    for (const [ticket, isWritten] of waiting) this.#waiting.set(ticket, isWritten);
    this.#tickets = tickets;
    this.#unlistedAt = unlistedAt;
  }
}
