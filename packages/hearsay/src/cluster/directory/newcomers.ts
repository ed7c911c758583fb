/**
 * Introduces members that join at the same time through different members.
 *
 * Neither knows the other yet, so their multicasts miss each other. But both multicasts reach a third member,
 * whose acknowledgement to the later newcomer names the earlier one. The later newcomer waits until it has
 * heard of that join, and repeats its survey. Once is enough: whoever comes later still is told of
 * this node in turn.
 * @module
 */
import { later, LazyMap, LazySet, NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { MemberRing } from "./member-ring.ts";
import type { RowChanges, RowVersion } from "./wire.ts";

/** Gossip of a join takes about a second among 500 members. */
const JOIN_GOSSIP_MS = 2000;
const JOIN_GOSSIP_MEMBERS = 500;
/** Marks a newcomer in an acknowledgement. Every row is at least this new. */
export const NEWCOMER_VERSION = 1;

export class Newcomers {
  /** When the wait for unknown members ends. */
  deadline: Instant = NEVER;
  readonly #ring: MemberRing;
  /** The origins of recent surveys, and until when each counts as new, the soonest first. */
  private readonly recent = new LazyMap<string, Instant>();
  /** Members that have joined since the multicast of this node began; `undefined` unless that multicast gets introductions. */
  private joined: Set<string> | undefined;
  /** Newcomers that the acknowledgement has named, and that are not members here yet. */
  private readonly unknown = new LazySet<string>();
  private hasMissed = false;
  /** Whether the current or next multicast of this node repeats one that has missed a newcomer. */
  isRepeating = false;

  constructor(ring: MemberRing) {
    this.#ring = ring;
  }

  /** How long a join may take to become known. In a mass start, the gossip queues grow with the cluster. */
  get joinGossipMs(): number {
    return Math.ceil(JOIN_GOSSIP_MS * Math.max(1, this.#ring.size / JOIN_GOSSIP_MEMBERS));
  }

  /** Whether the multicast of this node waits for the gossip about a join. */
  get areAwaited(): boolean {
    return this.unknown.size > 0;
  }

  /**
   * Takes note of another member's multicast, and returns the newcomers to name in the acknowledgement. Only direct
   * receivers name them, which keeps the acknowledgements of a large cluster small.
   */
  onMulticast(changes: RowChanges, isDirect: boolean, now: Instant): RowVersion[] {
    const origin = changes.member;
    this.#sweep(now);
    if (changes.base === 0 || isFirstWithKeys(changes)) {
      this.recent.delete(origin);
      // This time is fixed, because each acknowledgement names all recent newcomers.
      this.recent.set(origin, later(now, JOIN_GOSSIP_MS));
    }
    if (!isDirect || !isFirstWithKeys(changes)) return [];
    const others = [...this.recent.keys()].filter((member) => member !== origin);
    return others.map((member) => ({ member, version: NEWCOMER_VERSION }));
  }

  beginMulticast(changes: RowChanges): void {
    this.joined = isFirstWithKeys(changes) ? new Set() : undefined;
  }

  /** The acknowledgement of this node's multicast has named a newcomer. */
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
