/**
 * The claims of one member. Calls that only wait for a lock are queued by key, so that a change of
 * the replicated state need not visit them.
 * @module
 */
import { stateClass } from "../../../core/kernel/index.ts";
import type { KeyClaim } from "./wire.ts";

type TokenClaim = KeyClaim & { readonly token: number };

export class ClaimTable<Claim extends TokenClaim> {
  static {
    stateClass("ClaimTable", this);
  }

  private readonly all = new Map<number, Claim>();
  /** The ids of the waiting claims for each key, in order of arrival. No queue is empty. */
  private readonly queues = new Map<string, Set<number>>();
  private readonly unqueued = new Set<number>();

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

  /** Adds or replaces a claim. Call it again when the claim has received a token. */
  put(claim: Claim): void {
    const { id, key } = claim;
    this.unlist(id);
    this.all.set(id, claim);
    if (isWaiter(claim)) this.queues.set(key, (this.queues.get(key) ?? new Set<number>()).add(id));
    else this.unqueued.add(id);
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
   */
  active(choose?: (key: string) => number | undefined): Claim[] {
    const ids = [...this.unqueued];
    for (const [key, queue] of this.queues) {
      const id = choose === undefined ? queue.values().next().value : choose(key);
      if (id !== undefined && queue.has(id)) ids.push(id);
    }
    return ids.sort((a, b) => a - b).map((id) => this.all.get(id) as Claim);
  }

  private unlist(id: number): void {
    const key = this.all.get(id)?.key;
    if (key === undefined || this.unqueued.delete(id)) return;
    const queue = this.queues.get(key) as Set<number>;
    queue.delete(id);
    if (queue.size === 0) this.queues.delete(key);
  }
}

function isWaiter({ key, token, isTry, replaces }: TokenClaim): boolean {
  return key.startsWith("lock:") && token === 0 && isTry !== true && replaces === 0;
}
