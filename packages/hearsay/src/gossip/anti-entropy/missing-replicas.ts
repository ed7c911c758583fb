/**
 * Remembers the dead members that may have rows which no live member has.
 *
 * Invariant: a copy is _in doubt_ while a member that used the store, or was its last replica, is
 * unreachable and may be running, unless the copy _covers_ that member. A copy covers a member if a
 * program has used the copy since before the member's death, or if it was made from such a copy. A
 * spare covers no member, and neither does a search that has found only spares. The records travel
 * with sync responses and pulls, so members that join later share the doubt.
 * @see docs/protocols/anti-entropy.md#doubt
 * @module
 */
import { DAY_MS, later, LazyMap, LazySet, MINUTE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { MissingReplica } from "./messages.ts";
import { MAX_MISSING } from "./wire.ts";

/** Whether a member that is not live may still be running. */
export type MayRun = (name: string, address: string) => boolean;

/** A dead replica is remembered for this time, which equals the default of `forgetAfterMs`. */
export const MISSED_MS: number = DAY_MS;

interface Absentee {
  readonly at: Instant;
  readonly address: string;
  /** For each of the member's stores, whether this node's copy covers the member. */
  readonly stores: Map<string, boolean>;
  /** The stores that had no other replica, until a search has reported their loss. */
  readonly orphans: Set<string>;
}

export class MissingReplicas {
  readonly #self: string;
  readonly #isLive: (name: string) => boolean;
  readonly #mayRun: MayRun;
  private readonly members = new LazyMap<string, Absentee>();
  /** The union of all `orphans`, so that a member's leave need not visit every record. */
  private readonly orphaned = new LazySet<string>();
  private sweptAt = -Infinity;

  constructor(self: string, isLive: (name: string) => boolean, mayRun: MayRun) {
    this.#self = self;
    this.#isLive = isLive;
    this.#mayRun = mayRun;
  }

  /** Records that a member has died while it used a store, or while it was the only replica. */
  add(store: string, replica: MissingReplica, now: Instant, isOrphaned = false): void {
    const { name, address, ageMs, isCovered } = replica;
    if (now - this.sweptAt >= MINUTE_MS) this.#sweep(now);
    const at = later(now, -ageMs);
    const known = this.members.get(name) ?? { at, stores: new Map(), orphans: new Set<string>() };
    this.members.set(name, { ...known, address, at: at > known.at ? at : known.at });
    known.stores.set(store, isCovered);
    if (!isOrphaned) return;
    known.orphans.add(store);
    this.orphaned.add(store);
  }

  /**
   * Adopts the records of a peer.
   * @param isCovered returns whether this node's copy covers a member. If it returns `undefined`, a
   * known member keeps its state, and a new member is not covered.
   */
  adopt(
    store: string,
    told: readonly MissingReplica[],
    isCovered: (name: string) => boolean | undefined,
    now: Instant,
  ): void {
    for (const replica of told) {
      if (replica.name === this.#self || this.members.get(replica.name)?.stores.has(store))
        continue;
      this.add(store, { ...replica, isCovered: false }, now);
    }
    for (const [name, { stores }] of this.members) {
      const known = stores.get(store);
      if (known !== undefined) stores.set(store, isCovered(name) ?? known);
    }
  }

  /** Called when the directory lists a member's store again, or the member says that it has none. */
  onFound(store: string, name: string): void {
    this.members.get(name)?.stores.delete(store);
  }

  /** Called when the program no longer uses this node's copy. */
  uncover(store: string): void {
    for (const { stores } of this.members.values()) if (stores.has(store)) stores.set(store, false);
  }

  /** Returns the members that may be running apart, beginning with those that cause a doubt. */
  of(store: string, now: Instant): MissingReplica[] {
    const missing: MissingReplica[] = [];
    for (const [name, { at, address, stores }] of this.members) {
      const isCovered = stores.get(store);
      if (isCovered === undefined || now - at >= MISSED_MS || this.#isLive(name)) continue;
      missing.push({ name, address, ageMs: Math.floor(now - at), isCovered });
    }
    return missing
      .sort((a, b) => Number(a.isCovered) - Number(b.isCovered))
      .values()
      .filter(({ name, address }) => this.#mayRun(name, address))
      .take(MAX_MISSING)
      .toArray();
  }

  has(name: string): boolean {
    return this.members.has(name);
  }

  /** Returns the members that are live again, and may have the store although it is not listed yet. */
  returned(store: string): string[] {
    const names = [...this.members].flatMap(([name, { stores }]) =>
      stores.has(store) ? name : [],
    );
    return names.filter(this.#isLive);
  }

  /** Whether the last replica of a store has died, even if it has certainly exited. */
  isOrphaned(store: string, now: Instant): boolean {
    return this.members.values().some((one) => one.orphans.has(store) && now - one.at < MISSED_MS);
  }

  /** Called when a program has had the report that a store is orphaned. */
  onReported(store: string): void {
    if (!this.orphaned.delete(store)) return;
    for (const { orphans } of this.members.values()) orphans.delete(store);
  }

  #sweep(now: Instant): void {
    this.sweptAt = now;
    this.orphaned.clear();
    for (const [name, { at, address, stores, orphans }] of this.members) {
      if (!this.#isLive(name) && !this.#mayRun(name, address)) stores.clear();
      if (now - at >= MISSED_MS || stores.size + orphans.size === 0) this.members.delete(name);
      else for (const store of orphans) this.orphaned.add(store);
    }
  }
}
