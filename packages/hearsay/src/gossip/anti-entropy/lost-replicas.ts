/**
 * The replicas of each store that were declared dead. They may only be partitioned, so a node that has no other replica left names them
 * as lacking its writes. They are forgotten when the store gains a replica. A store that is not open here is _orphaned_ if its last
 * replica was declared dead, and the next search for that store reports the loss.
 * @module
 */
import { DAY_MS, LazyMap } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/** A dead replica is remembered for this time. The default of `forgetAfterMs`. */
const MISSED_MS = DAY_MS;

export class LostReplicas {
  /** By store and name, the earliest first. */
  private readonly stores = new LazyMap<string, Map<string, Instant>>();
  /** The same, but only its own return removes a replica: another replica does not bring its writes. */
  private readonly absent = new LazyMap<string, Map<string, Instant>>();
  /** Since when each store is orphaned, the earliest first. */
  private readonly orphans = new LazyMap<string, Instant>();
  private failedAt = -Infinity;

  /** A member was declared dead. The directory reports its stores in the same input. */
  onFailed(now: Instant): void {
    this.failedAt = now;
  }

  /** A member has opened or closed a store, or has joined or left while the store was open. */
  onReplica(store: string, name: string, isOpen: boolean, now: Instant): void {
    this.absent.get(store)?.delete(name);
    if (isOpen) this.stores.delete(store);
    else if (now === this.failedAt) {
      this.absent.set(store, new Map(recent(this.absent.get(store), now)).set(name, now));
      this.stores.set(store, (this.stores.get(store) ?? new Map<string, Instant>()).set(name, now));
    }
  }

  setOrphaned(store: string, isOrphaned: boolean, now: Instant): void {
    this.orphans.delete(store);
    for (const [one, at] of this.orphans) {
      if (now - at < MISSED_MS) break;
      this.orphans.delete(one);
    }
    if (isOrphaned) this.orphans.set(store, now);
  }

  isOrphaned(store: string, now: Instant): boolean {
    return now - (this.orphans.get(store) ?? -Infinity) < MISSED_MS;
  }

  closed(store: string): void {
    this.absent.delete(store);
    this.stores.delete(store);
  }

  namesOf(store: string, now: Instant): string[] {
    return recent(this.stores.get(store), now).map(([name]) => name);
  }

  /** The dead replicas that have not returned, even if the store has gained other replicas. */
  absentNames(store: string, now: Instant): string[] {
    return recent(this.absent.get(store), now).map(([name]) => name);
  }

  /** When the first of `namesOf` was declared dead. */
  since(store: string, now: Instant): Instant | undefined {
    return recent(this.stores.get(store), now)[0]?.[1];
  }
}

function recent(deaths: Map<string, Instant> | undefined, now: Instant): [string, Instant][] {
  return [...(deaths ?? [])].filter(([, at]) => now - at < MISSED_MS);
}
