/**
 * Introduces members that join at the same time through different members.
 *
 * Two such newcomers do not know each other yet, so the multicast of each misses the other.
 * However, both multicasts reach a third member, whose acknowledgement to the later newcomer names
 * the earlier newcomer. The later newcomer waits until it has learned of that join, and then
 * repeats its survey. One repetition is enough, because any member that joins even later is
 * introduced to this node in the same way.
 * @module
 */
import { later, LazyMap, LazySet, NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { MemberRing } from "./member-ring.ts";
import type { RowChanges, RowVersion } from "./wire.ts";

/** The gossip about a join takes about a second to spread among 500 members. */
const JOIN_GOSSIP_MS = 2000;
const JOIN_GOSSIP_MEMBERS = 500;
/** The version that marks a newcomer in an acknowledgement. Every row has at least this version. */
export const NEWCOMER_VERSION = 1;

export class Newcomers {
  /** The time at which the wait for unknown members ends. */
  deadline: Instant = NEVER;
  readonly #ring: MemberRing;
  /**
   * The origins of recent surveys, each with the time until which it counts as a newcomer. The
   * earliest time comes first.
   */
  private readonly recent = new LazyMap<string, Instant>();
  /**
   * The members that have joined since this node's multicast began. It is `undefined` unless the
   * acknowledgement of that multicast can name newcomers.
   */
  private joined: Set<string> | undefined;
  /**
   * The newcomers that the acknowledgement has named, and that this node does not know as members
   * yet.
   */
  private readonly unknown = new LazySet<string>();
  private hasMissed = false;
  /** Whether the current or next multicast of this node repeats one that has missed a newcomer. */
  isRepeating = false;

  constructor(ring: MemberRing) {
    this.#ring = ring;
  }

  /**
   * How long a join may take to become known. The time grows with the cluster, because the gossip
   * queues do so when many nodes start at once.
   */
  get joinGossipMs(): number {
    return Math.ceil(JOIN_GOSSIP_MS * Math.max(1, this.#ring.size / JOIN_GOSSIP_MEMBERS));
  }

  /** Whether the multicast of this node waits for the gossip about a join. */
  get areAwaited(): boolean {
    return this.unknown.size > 0;
  }

  /**
   * Records another member's multicast, and returns the newcomers to name in the acknowledgement.
   * Only direct receivers of the multicast name newcomers, which keeps acknowledgements small in a
   * large cluster.
   */
  onMulticast(changes: RowChanges, isDirect: boolean, now: Instant): RowVersion[] {
    const origin = changes.member;
    this.#sweep(now);
    if (changes.base === 0 || isFirstWithKeys(changes)) {
      this.recent.delete(origin);
      // This time does not grow with the cluster, because each acknowledgement names all recent
      // newcomers.
      this.recent.set(origin, later(now, JOIN_GOSSIP_MS));
    }
    if (!isDirect || !isFirstWithKeys(changes)) return [];
    const others = [...this.recent.keys()].filter((member) => member !== origin);
    return others.map((member) => ({ member, version: NEWCOMER_VERSION }));
  }

  beginMulticast(changes: RowChanges): void {
    this.joined = isFirstWithKeys(changes) ? new Set() : undefined;
  }

  /** Called when the acknowledgement of this node's multicast names a newcomer. */
  onIntroduced(member: string, now: Instant): void {
    if (this.isRepeating || this.joined === undefined) return;
    if (this.#ring.named(member) !== undefined) this.hasMissed ||= this.joined.has(member);
    else {
      this.unknown.add(member);
      this.deadline = later(now, this.joinGossipMs);
    }
  }

  onUp(member: string): void {
    this.joined?.add(member);
    if (this.unknown.delete(member)) this.hasMissed = true;
  }

  onDown(member: string): void {
    this.recent.delete(member);
  }

  timeout(now: Instant): void {
    if (now < this.deadline) return;
    this.unknown.clear();
    this.deadline = NEVER;
  }

  /** Returns whether the multicast has missed a newcomer, so that the survey must be repeated. */
  endMulticast(): boolean {
    const { hasMissed } = this;
    this.isRepeating = hasMissed;
    this.hasMissed = false;
    this.joined = undefined;
    this.deadline = NEVER;
    return hasMissed;
  }

  #sweep(now: Instant): void {
    for (const [member, until] of this.recent) {
      if (until > now) return;
      this.recent.delete(member);
    }
  }
}

/** Whether a multicast declares the whole row of its origin. */
export function isWholeRow({ base, run }: RowChanges): boolean {
  return base === 0 || base === run;
}

function isFirstWithKeys(changes: RowChanges): boolean {
  return changes.keys.length > 0 && isWholeRow(changes);
}
