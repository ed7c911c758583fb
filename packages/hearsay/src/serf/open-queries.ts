/**
 * Queries of other members that this node can still answer.
 * @module
 */
import { Deadlines } from "../kernel/index.ts";
import type { Address, Instant } from "../kernel/index.ts";
import type { Query } from "./wire.ts";

/**
 * Received queries that can still be answered. Beyond it, the one that ends first is given up. As
 * many as Serf's `MaxQueueDepth`.
 */
export const MAX_OPEN_QUERIES = 4096;

/** A query without an answer yet. */
export interface OpenQuery {
  readonly key: string;
  readonly ltime: number;
  readonly id: number;
  /** The address for the answer. */
  readonly asker: Address;
  readonly relayFactor: number;
  readonly name: string;
}

/** @internal */
export interface SavedOpenQueries {
  readonly queries: readonly OpenQuery[];
  readonly deadlines: readonly (readonly [key: string, at: Instant])[];
}

export class OpenQueries {
  readonly #byKey = new Map<string, OpenQuery>();
  readonly #deadlines = new Deadlines<string>();

  get deadline(): Instant {
    return this.#deadlines.next;
  }

  add({ ltime, id, relayFactor, name }: Query, asker: Address, deadline: Instant): string {
    const key = `${ltime}-${id}`;
    this.#byKey.set(key, { key, ltime, id, asker, relayFactor, name });
    this.#deadlines.set(key, deadline);
    if (this.#byKey.size > MAX_OPEN_QUERIES) this.#giveUp(this.#deadlines.next);
    return key;
  }

  get(key: string): OpenQuery | undefined {
    return this.#byKey.get(key);
  }

  /** Returns the query, which can be answered once. */
  take(key: string): OpenQuery | undefined {
    const query = this.#byKey.get(key);
    this.#byKey.delete(key);
    this.#deadlines.delete(key);
    return query;
  }

  handleTimeout(now: Instant): void {
    this.#giveUp(now);
  }

  save(): SavedOpenQueries {
    return { queries: [...this.#byKey.values()], deadlines: this.#deadlines.entries() };
  }

  restore({ queries, deadlines }: SavedOpenQueries): void {
    for (const query of queries) this.#byKey.set(query.key, query);
    for (const [key, at] of deadlines) this.#deadlines.set(key, at);
  }

  #giveUp(now: Instant): void {
    for (;;) {
      const key = this.#deadlines.takeDue(now);
      if (key === undefined) return;
      this.#byKey.delete(key);
    }
  }
}
