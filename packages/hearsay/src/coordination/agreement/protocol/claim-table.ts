/**
 * The claims of one member. The claims of locks are indexed by key, so that a change of the
 * replicated state visits neither other locks nor the whole queue of a lock.
 * @module
 */
import { stateClass } from "../../../core/kernel/index.ts";
import { isLock } from "./replicated-state.ts";
import type { KeyClaim } from "./wire.ts";

type TokenClaim = KeyClaim & { readonly token: number };
/** Most locks have one claim, and a set for each claim would dominate the cost of the table. */
type Ids = number | Set<number>;

export class ClaimTable<Claim extends TokenClaim> {
  static {
    stateClass("ClaimTable", this);
  }

  private readonly all = new Map<number, Claim>();
  /** The ids of the waiting claims for each key, in order of arrival. No queue is empty. */
  private readonly queues = new Map<string, Ids>();
  /** The ids of the other claims of each lock, such as its holder. No set is empty. */
  private readonly unqueued = new Map<string, Ids>();
  /** The ids of the claims of jobs and ticks. */
  private readonly others = new Set<number>();

  get size(): number {
    return this.all.size;
  }

  get(id: number): Claim | undefined {
    return this.all.get(id);
  }

  has(id: number): boolean {
    return this.all.has(id);
  }

  values(): Iterable<Claim> {
    return this.all.values();
  }

  /** Whether any claim holds or waits for this lock. */
  hasLock(key: string): boolean {
    return this.queues.has(key) || this.unqueued.has(key);
  }

  /** Returns the keys of the locks that have claims. */
  locks(): Set<string> {
    return new Set([...this.queues.keys(), ...this.unqueued.keys()]);
  }

  /** Adds or replaces a claim. Call it again when the claim has received a token. */
  put(claim: Claim): void {
    const { id, key } = claim;
    this.unlist(id);
    this.all.set(id, claim);
    if (!isLock(key)) return void this.others.add(id);
    const byKey = isWaiter(claim) ? this.queues : this.unqueued;
    const ids = byKey.get(key);
    if (typeof ids === "object") ids.add(id);
    else byKey.set(key, ids === undefined ? id : new Set([ids, id]));
  }

  delete(id: number): boolean {
    this.unlist(id);
    return this.all.delete(id);
  }

  /**
   * Returns the claims that are not queued, and at most one waiter from each queue, in the order of
   * the calls.
   * @param choose returns the id of the waiter to include for a key; the default is the first
   * waiter
   * @param locks if given, the claims of all other locks are left out
   */
  active(choose?: (key: string) => number | undefined, locks?: ReadonlySet<string>): Claim[] {
    const ids = [...this.others];
    forEachIn(this.unqueued, locks, (unqueued) => {
      if (typeof unqueued === "number") ids.push(unqueued);
      else for (const id of unqueued) ids.push(id);
    });
    forEachIn(this.queues, locks, (queue, key) => {
      const id = choose === undefined ? firstOf(queue) : choose(key);
      if (id !== undefined && includes(queue, id)) ids.push(id);
    });
    return ids.sort((a, b) => a - b).map((id) => this.all.get(id) as Claim);
  }

  private unlist(id: number): void {
    const key = this.all.get(id)?.key;
    if (key === undefined || this.others.delete(id)) return;
    const byKey = includes(this.unqueued.get(key), id) ? this.unqueued : this.queues;
    const ids = byKey.get(key) as Ids;
    if (typeof ids === "object" && ids.size > 1) ids.delete(id);
    else byKey.delete(key);
  }
}

function includes(ids: Ids | undefined, id: number): boolean {
  return typeof ids === "object" ? ids.has(id) : ids === id;
}

function firstOf(ids: Ids): number | undefined {
  return typeof ids === "number" ? ids : ids.values().next().value;
}

/** Visits the entries with the given keys, by iterating over the smaller of the two collections. */
function forEachIn(
  byKey: ReadonlyMap<string, Ids>,
  keys: ReadonlySet<string> | undefined,
  visit: (ids: Ids, key: string) => void,
): void {
  if (keys === undefined || byKey.size <= keys.size) {
    for (const [key, ids] of byKey) if (keys?.has(key) !== false) visit(ids, key);
    return;
  }
  for (const key of keys) {
    const ids = byKey.get(key);
    if (ids !== undefined) visit(ids, key);
  }
}

function isWaiter({ token, isTry, replaces }: TokenClaim): boolean {
  return token === 0 && isTry !== true && replaces === 0;
}
