/**
 * Tombstones: the last incarnation of each member that was removed from the table.
 *
 *     dead, left ──gossipToTheDeadMs──▶ tombstone ──forgottenMs, or maxForgotten──▶ unknown
 *
 * Without tombstones, a removed member could be resurrected again and again: a node that missed the
 * member's death reports it as alive, and a node that has forgotten the member accepts it as new.
 * Claims up to the incarnation of a tombstone are therefore ignored.
 * @see docs/protocols/healing.md, no ghosts
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { Incarnation, Instant } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";

export type ForgottenConfig = Pick<MembershipConfig, "maxForgotten" | "forgottenMs">;

interface Tombstone {
  readonly incarnation: Incarnation;
  readonly at: Instant;
}

export class Forgotten {
  readonly #config: ForgottenConfig;
  /** The tombstones, in the order in which their members were forgotten. */
  private readonly tombstones = new LazyMap<string, Tombstone>();

  constructor(config: ForgottenConfig) {
    this.#config = config;
  }

  get size(): number {
    return this.tombstones.size;
  }

  /**
   * Adds a tombstone. Returns whether the oldest tombstone was evicted to stay within the limit.
   */
  remember(name: string, incarnation: Incarnation, now: Instant): boolean {
    const { maxForgotten, forgottenMs } = this.#config;
    this.tombstones.delete(name);
    this.tombstones.set(name, { incarnation, at: now });
    for (const [oldest, { at }] of this.tombstones) {
      if (now - at <= forgottenMs) break;
      this.tombstones.delete(oldest);
    }
    const [oldest] = this.tombstones.keys();
    return this.tombstones.size > maxForgotten && this.tombstones.delete(oldest as string);
  }

  /** The last incarnation of a forgotten member, or `undefined` if nothing is known of the name. */
  incarnationOf(name: string, now: Instant): Incarnation | undefined {
    const tombstone = this.tombstones.get(name);
    if (tombstone === undefined || now - tombstone.at > this.#config.forgottenMs) return undefined;
    return tombstone.incarnation;
  }

  /** Removes the tombstone when a member with this name joins. */
  remove(name: string): void {
    this.tombstones.delete(name);
  }
}
