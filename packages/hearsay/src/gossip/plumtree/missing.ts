/**
 * Announced messages that have not arrived: when to request them, and from which neighbour.
 *
 *     announced ── graftAfterMs ──▶ first announcer asked ── graftAgainMs ──▶ the next … until none is left
 *         │  (urgent: at once)                 │
 *         └───────────── it comes ─────────────┴───────────────────▶ forgotten
 *
 * A large message is not requested while any link is in the middle of a message, which may be that message.
 * @module
 */
import { Deadlines, later, NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId, RouteEffects } from "../../core/kernel/index.ts";
import { keyOf } from "../broadcast/publication.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import type { PlumtreeConfig } from "./config.ts";
import type { Announcement } from "./wire.ts";

/** A neighbour that has announced a publication. */
export interface Announcer {
  readonly peer: PeerId;
  readonly hops: number;
}

interface Missing {
  readonly id: PublicationId;
  /** Owner of the tree that it travels on. */
  readonly tree: string;
  /** The first announcer. */
  readonly owner: PeerId;
  readonly announcers: Announcer[];
  /** Whether an announcer has been asked. */
  isAsked: boolean;
  readonly isLarge: boolean;
}

/** A request for a message, and the peer for it. */
export interface Request {
  readonly id: PublicationId;
  readonly tree: string;
  readonly peer: PeerId;
}

/**
 * One neighbour may fill one of so many shares of the table, so that false announcements cannot
 * fill it all. A quarter.
 */
const NEIGHBOUR_SHARES = 4;

export class MissingPublications {
  readonly #config: PlumtreeConfig;
  /** How many each neighbour has announced first. */
  private owned: Map<PeerId, number> | undefined;
  /** Both are allocated with the first announcement of an unknown message. */
  private missing: Map<string, Missing> | undefined;
  private deadlines: Deadlines<string> | undefined;

  constructor(config: PlumtreeConfig) {
    this.#config = config;
  }

  get deadline(): Instant {
    return this.deadlines?.next ?? NEVER;
  }

  /**
   * `peer` has a publication that this node lacks. False when too many are missing already, of this peer's or of all.
   * @param tree owner of the tree on which the publication travels
   * @param isUrgent whether it will not come by the tree, and is asked for at once
   */
  announced(
    { hops, origin, epoch, number, askAfterMs, isLarge = false }: Announcement,
    tree: string,
    peer: PeerId,
    isUrgent: boolean,
    now: Instant,
  ): boolean {
    this.missing ??= new Map();
    const id = { origin, epoch, number };
    const key = keyOf(id);
    const known = this.missing.get(key);
    if (known !== undefined) {
      if (!known.announcers.some((one) => one.peer === peer)) known.announcers.push({ peer, hops });
      if (isUrgent && !known.isAsked) this.deadlines?.set(key, now);
      return true;
    }
    const { maxMissing } = this.#config;
    const owned = this.owned?.get(peer) ?? 0;
    if (this.missing.size >= maxMissing || owned >= Math.ceil(maxMissing / NEIGHBOUR_SHARES))
      return false;
    (this.owned ??= new Map()).set(peer, owned + 1);
    const announcers = [{ peer, hops }];
    this.missing.set(key, { id, tree, owner: peer, announcers, isAsked: false, isLarge });
    this.deadlines ??= new Deadlines();
    this.deadlines.set(key, isUrgent ? now : later(now, askAfterMs || this.#config.graftAfterMs));
    return true;
  }

  /** Asks for all that is missing without a further wait: the tree is broken. */
  requestAllNow(now: Instant): void {
    for (const [key, { isAsked }] of this.missing ?? [])
      if (!isAsked) this.deadlines?.set(key, now);
  }

  /** The message has arrived. Returns its announcers in order. */
  onArrived(id: PublicationId): readonly Announcer[] {
    if (this.missing === undefined || this.missing.size === 0) return NOBODY;
    const key = keyOf(id);
    const missing = this.missing.get(key);
    if (missing === undefined) return NOBODY;
    this.#delete(key, missing);
    this.deadlines?.delete(key);
    return missing.announcers;
  }

  /**
   * Takes a due request; nothing if none is due. A message without further announcers is given up.
   */
  takeDue(now: Instant, links: RouteEffects): Request | undefined {
    for (;;) {
      const key = this.deadlines?.takeDue(now);
      const missing = key === undefined ? undefined : this.missing?.get(key);
      if (key === undefined || missing === undefined) return undefined;
      if (missing.isLarge && links.isReceiving?.() === true) {
        this.deadlines?.set(key, later(now, this.#config.graftAgainMs));
        continue;
      }
      const next = missing.announcers.shift();
      if (next === undefined) this.#delete(key, missing);
      else {
        missing.isAsked = true;
        this.deadlines?.set(key, later(now, this.#config.graftAgainMs));
        return { id: missing.id, tree: missing.tree, peer: next.peer };
      }
    }
  }

  /** Forgets the announcements of a neighbour that is gone. */
  forget(peer: PeerId): void {
    for (const { announcers } of this.missing?.values() ?? []) {
      const index = announcers.findIndex((one) => one.peer === peer);
      if (index >= 0) announcers.splice(index, 1);
    }
  }

  #delete(key: string, { owner }: Missing): void {
    this.missing?.delete(key);
    const left = (this.owned?.get(owner) ?? 0) - 1;
    if (left > 0) this.owned?.set(owner, left);
    else this.owned?.delete(owner);
  }
}

const NOBODY: readonly Announcer[] = [];
