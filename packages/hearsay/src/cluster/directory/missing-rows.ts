/**
 * Tracks and requests the rows of which another node has a newer version.
 *
 * A row is first requested from its source, the node that announced the version, twice if
 * necessary. If a multicast of this node is waiting for the rows, their owners are asked next, one
 * owner at a time and each for all remaining rows. A newcomer therefore gets the whole table over
 * few connections, even if many members join at once.
 *
 * No request is made while the row may be arriving, because two copies would share a slow line.
 * @module
 */
import {
  Deadlines,
  later,
  LazyMap,
  NEVER,
  NO_PEER,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { MemberRing } from "./member-ring.ts";
import type { PacedPosts } from "./paced-posts.ts";
import type { DirectoryTable } from "./table.ts";
import { KEY_MESSAGES } from "./wire.ts";
import type { DirectoryContext, RowVersion } from "./wire.ts";

/**
 * How long to wait for a multicast that may still be in flight before requesting a row. A multicast
 * waits equally long before it probes a silent member.
 */
export const MULTICAST_GRACE_MS: number = ROUND_TRIP_MS;
/**
 * How long to wait for an answer to begin, except from the row's owner, which has no time limit.
 * The time is enough to connect between continents.
 */
const ANSWER_MS = RESPONSE_MS;
/** At the first attempt, the source may itself still be waiting for the row. */
const ATTEMPTS_AT_SOURCE = 2;
/**
 * The number of row versions that a node keeps for members that it does not know to be alive, in
 * addition to one for each member that the cluster had at its largest. Beyond the limit, the oldest
 * version is forgotten, and its row waits for the next periodic check.
 */
const MAX_EARLY_VERSIONS = 1024;

interface MissingRow {
  version: number;
  readonly source: PeerId;
  attempts: number;
  /** The node whose answer is pending, or `NO_PEER`. */
  asked: PeerId;
  /** Whether a multicast of this node is waiting for the row. */
  isAwaited: boolean;
  /** When the next request is due. Only a message that began to arrive by then postpones it. */
  dueAt: Instant;
}

export class MissingRows {
  readonly #ring: MemberRing;
  readonly #table: DirectoryTable;
  readonly #posts: PacedPosts;
  private readonly rows = new LazyMap<string, MissingRow>();
  private readonly timers = new Deadlines<string>();
  /**
   * The versions of members that are not known to be alive. After a partition, a version can arrive
   * before the gossip that says that its member is alive.
   */
  private readonly early = new LazyMap<string, { version: number; source: PeerId }>();
  private awaited = 0;

  constructor(ring: MemberRing, table: DirectoryTable, posts: PacedPosts) {
    this.#ring = ring;
    this.#table = table;
    this.#posts = posts;
  }

  get deadline(): Instant {
    return this.timers.next;
  }

  /** Whether a multicast of this node waits for any row. */
  get areAwaited(): boolean {
    return this.awaited > 0;
  }

  isAwaited(member: string): boolean {
    return this.rows.get(member)?.isAwaited === true;
  }

  /**
   * Records that `source` may have this version of a row. The row is requested at the time `at` if
   * it is still outdated then.
   */
  note({ member, version }: RowVersion, source: PeerId, at: Instant, isAwaited = false): void {
    if (version <= this.#table.versionOf(member)) return;
    if (this.#ring.named(member) === undefined) return this.#keepEarly(member, version, source);
    const known = this.rows.get(member);
    const row = known ?? {
      version,
      source,
      attempts: 0,
      asked: NO_PEER,
      isAwaited: false,
      dueAt: at,
    };
    // Keep an earlier target version, or this node would never catch up with a member that changes
    // its names continuously.
    if (isAwaited && !row.isAwaited) {
      row.version = version;
      row.isAwaited = true;
      this.awaited++;
    }
    this.rows.set(member, row);
    if (row.asked === NO_PEER && at < this.timers.get(member)) this.#schedule(member, row, at);
  }

  onUp(member: string, now: Instant): void {
    const early = this.early.get(member);
    if (early === undefined) return;
    this.early.delete(member);
    this.note({ member, version: early.version }, early.source, later(now, MULTICAST_GRACE_MS));
  }

  #keepEarly(member: string, version: number, source: PeerId): void {
    this.early.set(member, { version, source });
    if (this.early.size <= MAX_EARLY_VERSIONS + this.#ring.largestSize) return;
    const [oldest = member] = this.early.keys();
    this.early.delete(oldest);
  }

  /** Called when a member's row has changed, or the member is gone. */
  review(member: string): void {
    const row = this.rows.get(member);
    if (row === undefined) return;
    const isGone = this.#ring.named(member) === undefined;
    if (isGone || this.#table.versionOf(member) >= row.version) this.#delete(member, row);
  }

  /**
   * Called when a peer has answered in full, or its session has ended. With `isFinal`, the peer's
   * own row is not requested again.
   */
  onAnswered(peer: PeerId, isFinal: boolean, now: Instant): void {
    for (const [member, row] of this.rows) {
      if (row.asked !== peer) continue;
      row.asked = NO_PEER;
      if (isFinal && this.#ring.named(member) === peer) this.#delete(member, row);
      else this.#schedule(member, row, later(now, MULTICAST_GRACE_MS));
    }
  }

  /** Called when a peer has sent a part of its answer, and more will follow. */
  onPart(peer: PeerId, now: Instant): void {
    for (const [member, row] of this.rows) {
      const hasTimer = row.asked === peer && this.timers.get(member) !== NEVER;
      if (hasTimer) this.#schedule(member, row, later(now, ANSWER_MS));
    }
  }

  timeout(context: DirectoryContext): void {
    const wanted = new Map<PeerId, string[]>();
    let firstOwner: PeerId | undefined;
    let arrivingSince: number | undefined;
    for (;;) {
      const member = this.timers.takeDue(context.now);
      if (member === undefined) break;
      const row = this.rows.get(member) as MissingRow;
      if (this.#awaitsAck(member, row, context)) continue;
      if ((arrivingSince ??= keysArrivingSince(context)) <= row.dueAt) {
        this.timers.set(member, later(context.now, MULTICAST_GRACE_MS));
        continue;
      }
      const owner = this.#ring.named(member) as PeerId;
      const hasFailed = row.asked !== NO_PEER || row.attempts >= ATTEMPTS_AT_SOURCE;
      if (!hasFailed && this.#ring.has(row.source)) {
        row.attempts++;
        row.asked = row.source;
      } else if (row.isAwaited) {
        row.attempts = ATTEMPTS_AT_SOURCE;
        row.asked = firstOwner ??= owner;
      } else {
        // Give up for now. A neighbour announces the row again once it has fetched the row.
        this.#delete(member, row);
        continue;
      }
      if (row.asked !== owner) this.#schedule(member, row, later(context.now, ANSWER_MS));
      const members = wanted.get(row.asked) ?? [];
      members.push(member);
      wanted.set(row.asked, members);
    }
    for (const [peer, members] of wanted) this.#posts.add(peer, { type: "want", members }, context);
  }

  /** Extends the wait while the request may still be queued in a session that makes progress. */
  #awaitsAck(member: string, row: MissingRow, { now, effects }: DirectoryContext): boolean {
    const since = row.asked === NO_PEER ? NEVER : (effects.silentSince?.(row.asked) ?? NEVER);
    if (since === NEVER || later(since, ANSWER_MS) <= now) return false;
    this.#schedule(member, row, later(since, ANSWER_MS));
    return true;
  }

  #schedule(member: string, row: MissingRow, at: Instant): void {
    row.dueAt = at;
    this.timers.set(member, at);
  }

  #delete(member: string, row: MissingRow): void {
    this.rows.delete(member);
    this.timers.delete(member);
    if (row.isAwaited) this.awaited--;
  }
}

function keysArrivingSince({ effects }: DirectoryContext): number {
  return Math.min(...KEY_MESSAGES.map(({ prefix }) => effects.arrivingSince?.(prefix) ?? NEVER));
}
