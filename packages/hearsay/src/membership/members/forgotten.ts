/**
 * Tombstones: the last incarnation of each member that was removed from the table.
 *
 *     dead, left ──gossipToTheDeadMs──▶ forgotten: name → incarnation ──forgottenMs, or too many──▶ unknown
 *
 * Without them, a member that is gone could return as a ghost. A node that missed its death reports
 * it as alive, and a node that has forgotten it accepts it as new, again and again. So claims up to
 * the incarnation of a tombstone are ignored.
 * @see docs/protocols/healing.md, no ghosts
 * @module
 */
import type { Incarnation, Instant } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";

export type ForgottenConfig = Pick<MembershipConfig, "maxForgotten" | "forgottenMs">;

export interface Epitaph {
  readonly incarnation: Incarnation;
  readonly at: Instant;
}

export class Forgotten {
  readonly #config: ForgottenConfig;
  /** In the order in which they were forgotten. */
  readonly #epitaphs = new Map<string, Epitaph>();

  constructor(config: ForgottenConfig) {
    this.#config = config;
  }

  get size(): number {
    return this.#epitaphs.size;
  }

  /** Adds a tombstone. Returns whether the oldest was evicted for it. */
  remember(name: string, incarnation: Incarnation, now: Instant): boolean {
    const { maxForgotten, forgottenMs } = this.#config;
    this.#epitaphs.delete(name);
    this.#epitaphs.set(name, { incarnation, at: now });
    for (const [oldest, { at }] of this.#epitaphs) {
      if (now - at <= forgottenMs) break;
      this.#epitaphs.delete(oldest);
    }
    const [oldest] = this.#epitaphs.keys();
    return this.#epitaphs.size > maxForgotten && this.#epitaphs.delete(oldest as string);
  }

  /** The last incarnation of a forgotten member, or `undefined` if nothing is known of the name. */
  incarnationOf(name: string, now: Instant): Incarnation | undefined {
    const epitaph = this.#epitaphs.get(name);
    if (epitaph === undefined || now - epitaph.at > this.#config.forgottenMs) return undefined;
    return epitaph.incarnation;
  }

  save(): ReadonlyMap<string, Epitaph> {
    return new Map(this.#epitaphs);
  }

  restore(saved: ReadonlyMap<string, Epitaph>): void {
    for (const [name, epitaph] of saved) this.#epitaphs.set(name, epitaph);
  }

  /** A member with this name has joined. */
  recall(name: string): void {
    this.#epitaphs.delete(name);
  }
}
