/**
 * The paper's `missing` set: the announcers and the timer of each payload that has not arrived.
 *
 *     announced ── graftAfterMs ──▶ ask the first announcer ── graftAgainMs ──▶ ask the next …
 *         │  (0 if urgent)                    │
 *         └────────── the payload arrives ────┴──▶ forgotten, as it is when no announcer is left
 *
 * A large payload is not requested while any link is receiving a message, because that message may
 * be the payload. No payload is requested while a backlog that may contain it is arriving.
 * @module
 */
import { Deadlines, later, NEVER } from "../../core/kernel/index.ts";
import type { Instant, PathQueries, PeerId } from "../../core/kernel/index.ts";
import { keyOf } from "../broadcast/publication.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import type { PlumtreeConfig } from "./config.ts";
import type { Announcement } from "./wire.ts";

/** A neighbour that has announced a publication. */
export interface Announcer {
  readonly peer: PeerId;
  readonly hops: number;
  /** The time at which the payload is overdue according to this announcement. */
  readonly waitsUntil: Instant;
}

interface Missing {
  readonly id: PublicationId;
  /** The name of the tree on which the publication travels. */
  readonly tree: string;
  /** The first announcer. The entry counts against this neighbour's share of the table. */
  readonly owner: PeerId;
  readonly announcers: Announcer[];
  /** Whether an announcer has been asked. */
  isAsked: boolean;
  /** The latest request. */
  asked?: { readonly peer: PeerId; readonly at: Instant };
  /** Whether the next request is overdue, and waits for a backlog. */
  isPostponed?: boolean;
  readonly isLarge: boolean;
}

/** A payload to request, and the announcer to ask. */
export interface Request {
  readonly id: PublicationId;
  readonly tree: string;
  readonly peer: PeerId;
}

/** What a gossip node knows about its links. */
export interface Progress {
  /** Whether a backlog is arriving from the parent in this tree, or from the peer that was asked. */
  isArriving(tree: string, asked: PeerId | undefined): boolean;
  /** The time that an announcer gets to answer. */
  readonly answerMs: number;
}

/**
 * One neighbour may fill only a quarter of the table, so that its false announcements cannot fill
 * the whole table.
 */
const NEIGHBOUR_SHARES = 4;

export class MissingPublications {
  readonly #config: PlumtreeConfig;
  /** The number of entries that each neighbour announced first. */
  private owned: Map<PeerId, number> | undefined;
  /** `missing` and `deadlines` are allocated at the first announcement of an unknown message. */
  private missing: Map<string, Missing> | undefined;
  private deadlines: Deadlines<string> | undefined;

  constructor(config: PlumtreeConfig) {
    this.#config = config;
  }

  get deadline(): Instant {
    return this.deadlines?.next ?? NEVER;
  }

  /**
   * Records that `peer` has a publication that this node lacks. Returns false if the table, or the
   * peer's share of it, is full.
   * @param tree the name of the tree on which the publication travels
   * @param isUrgent whether to request the payload immediately
   */
  announced(
    { hops, origin, epoch, number, askAfterMs, isLarge = false }: Announcement,
    tree: string,
    peer: PeerId,
    isUrgent: boolean,
    now: Instant,
  ): boolean {
    this.missing ??= new Map();
    this.deadlines ??= new Deadlines();
    const id = { origin, epoch, number };
    const key = keyOf(id);
    const known = this.missing.get(key);
    const waitsUntil = later(now, askAfterMs || this.#config.graftAfterMs);
    const dueAt = isUrgent ? now : waitsUntil;
    if (known !== undefined) {
      if (!known.announcers.some((one) => one.peer === peer)) {
        known.announcers.push({ peer, hops, waitsUntil });
        // Delayed announcements arrive in any order, and the fastest path should be asked first.
        known.announcers.sort((a, b) => a.waitsUntil - b.waitsUntil);
      }
      const isEarlier = isUrgent || dueAt < this.deadlines.get(key);
      if (isEarlier && !known.isAsked) this.deadlines.set(key, dueAt);
      return true;
    }
    const { maxMissing } = this.#config;
    const owned = this.owned?.get(peer) ?? 0;
    if (this.missing.size >= maxMissing || owned >= Math.ceil(maxMissing / NEIGHBOUR_SHARES))
      return false;
    (this.owned ??= new Map()).set(peer, owned + 1);
    const announcers = [{ peer, hops, waitsUntil }];
    this.missing.set(key, { id, tree, owner: peer, announcers, isAsked: false, isLarge });
    this.deadlines.set(key, dueAt);
    return true;
  }

  /**
   * Makes the request for every payload due immediately, unless the payload has already been
   * requested.
   */
  requestAllNow(now: Instant): void {
    for (const [key, { isAsked }] of this.missing ?? [])
      if (!isAsked) this.deadlines?.set(key, now);
  }

  /** Makes the requests that wait for a backlog due immediately. */
  resume(now: Instant): void {
    for (const [key, { isPostponed }] of this.missing ?? [])
      if (isPostponed === true) this.deadlines?.set(key, now);
  }

  /** The state of the request for a payload, if the payload is missing. */
  find(id: PublicationId): Pick<Missing, "asked" | "isPostponed"> | undefined {
    return this.missing?.size ? this.missing.get(keyOf(id)) : undefined;
  }

  /**
   * Cancels the timer of a payload that has arrived. Returns its announcers, the earliest first.
   */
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
   * Returns the next due request, if any, and restarts its timer. A payload without further
   * announcers is forgotten.
   */
  takeDue(now: Instant, links: PathQueries, progress: Progress): Request | undefined {
    for (;;) {
      const key = this.deadlines?.takeDue(now);
      const missing = key === undefined ? undefined : this.missing?.get(key);
      if (key === undefined || missing === undefined) return undefined;
      missing.isPostponed = progress.isArriving(missing.tree, missing.asked?.peer);
      if (missing.isPostponed || (missing.isLarge && links.isReceiving?.() === true)) {
        this.deadlines?.set(key, later(now, this.#config.graftAgainMs));
        continue;
      }
      const next = missing.announcers.shift();
      if (next === undefined) this.#delete(key, missing);
      else {
        missing.isAsked = true;
        missing.asked = { peer: next.peer, at: now };
        this.deadlines?.set(key, later(now, progress.answerMs));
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
