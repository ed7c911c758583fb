/**
 * Tombstones: the last incarnation of each member that was removed from the table.
 *
 *     dead, left ──gossipToTheDeadMs──▶ forgotten: name → incarnation ──forgottenMs, or too many──▶ unknown
 *
 * Without them, a member that is gone could be resurrected. A node that missed its death reports it
 * as alive, and a node that has forgotten it accepts it as new, again and again. So claims up to
 * the incarnation of a tombstone are ignored.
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
  /** In the order in which they were forgotten. */
  private readonly tombstones = new LazyMap<string, Tombstone>();

  constructor(config: ForgottenConfig) {
    this.#config = config;
  }

  get size(): number {
    return this.tombstones.size;
  }

  /** Adds a tombstone. Returns whether the oldest was evicted for it. */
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

  /** A member with this name has joined. */
  remove(name: string): void {
    this.tombstones.delete(name);
  }
}
