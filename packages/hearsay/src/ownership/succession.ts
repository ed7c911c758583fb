/**
 * Leaves a gap between two owners of a key: the earlier owner stops when it learns of the change,
 * and the next one begins after the earlier one has had time to learn.
 *
 *     ann   ████████████▌                     learns that eve has joined
 *     eve         joins ·····settleMs·····▐████████████
 *
 * Without a gap (`settleMs` is 0), both own the key for a moment.
 * @module
 */
import { earlier, later, NEVER } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import { NO_VIEW } from "./owner-view.ts";
import type { NoOwnerReason, OwnerView, Refused } from "./owner-view.ts";

/** The owners that a node uses at one moment. This object never changes. */
export interface CurrentOwners {
  readonly view: OwnerView;
  /** Views that other nodes may still have. */
  readonly earlier: readonly OwnerView[];
}

interface Earlier {
  readonly view: OwnerView;
  readonly until: Instant;
}

const GAP: Refused<NoOwnerReason> = {
  why: "handover",
  words: "this node has just become the owner, and the earlier one may not know yet",
};

/** Number of earlier views that are kept for a gap. Each lookup of an own key reads all of them. */
const MAX_EARLIER = 16;

export class Succession {
  readonly #settleMs: number;
  #earlier: readonly Earlier[] = [];
  #cameAt: Instant | undefined;
  #current: CurrentOwners | undefined;

  constructor(settleMs: number) {
    this.#settleMs = settleMs;
  }

  /** When an owner changes next without any news. */
  get deadline(): Instant {
    const untils = this.#earlier.map(({ until }) => later(until, this.#settleMs));
    return untils.reduce(earlier, NEVER);
  }

  /**
   * Sets the present view and returns the owners.
   * @param cameAt when the node joined the cluster, or came back to it: until then others owned its
   * keys
   */
  take(view: OwnerView, now: Instant, cameAt: Instant): CurrentOwners {
    const before = this.#current;
    const isSame = before?.view === view && cameAt === this.#cameAt;
    if (isSame && this.#earlier.length === 0) return before;
    const next = this.#earlier.filter((each) => this.#counts(each, now));
    if (isSame && next.length === this.#earlier.length) return before;
    const added: Earlier[] = [];
    if (cameAt !== this.#cameAt) added.push({ view: NO_VIEW, until: cameAt });
    if (before !== undefined && before.view !== view) added.push({ view: before.view, until: now });
    next.push(...added.filter((each) => this.#counts(each, now)));
    this.#cameAt = cameAt;
    this.#earlier = next.length > MAX_EARLIER ? shortened(next) : next;
    this.#current = { view, earlier: this.#earlier.map((each) => each.view) };
    return this.#current;
  }

  #counts({ until }: Earlier, now: Instant): boolean {
    return now < later(until, this.#settleMs);
  }
}

/** The owner of a key, or why the node `self` names none: it acts only for keys that it owns in all views. */
export function ownerIn(
  { view, earlier: others }: CurrentOwners,
  self: string,
  key: string,
): string | Refused<NoOwnerReason> {
  if (view.refusal !== undefined) return view.refusal;
  const owner = view.owners.owner(key) as string;
  if (owner !== self) return owner;
  const isOwned = ({ owners, refusal }: OwnerView): boolean =>
    !refusal && owners.owner(key) === self;
  return others.every(isOwned) ? owner : GAP;
}

/** Replaces the older half of the views by one in which this node owns nothing. */
function shortened(all: readonly Earlier[]): Earlier[] {
  const half = all.length >> 1;
  const until = all.slice(0, half).reduce((latest, each) => Math.max(latest, each.until), 0);
  return [{ view: NO_VIEW, until: until as Instant }, ...all.slice(half)];
}
