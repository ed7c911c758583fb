/**
 * Keeps this node's acknowledgement and response to each query until the query's deadline. They are
 * single datagrams, and the handler runs only once, so nothing else could replace a lost response.
 * @module
 */
import { Deadlines, LazyMap } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";
import { payloadOf } from "./wire.ts";
import type { QueryAnswer } from "./wire.ts";

/**
 * The number of queries whose answers are kept, and the total size of their payloads: Serf's
 * `MaxQueueDepth` responses of the size `QueryResponseSizeLimit`. Beyond either limit, the answers
 * that expire first are dropped.
 */
export const MAX_KEPT_QUERIES = 4096;
export const MAX_KEPT_BYTES: number = 4 << 20;

/** Where and until when a query is answered. */
export interface ReturnPath {
  readonly requester: Address;
  readonly relayFactor: number;
  readonly deadline: Instant;
  /** The minimum time between two transmissions of the same answers, in milliseconds. */
  readonly gapMs: number;
}

export interface Kept {
  readonly path: ReturnPath;
  readonly answers: QueryAnswer[];
  /** The time of the last transmission, or `undefined` until the requester is a known member. */
  sentAt: Instant | undefined;
}

interface Drops {
  drop(reason: string): void;
}

export class KeptAnswers {
  private readonly byQuery = new LazyMap<string, Kept>();
  private readonly deadlines = new Deadlines<string>();
  private bytes = 0;

  get deadline(): Instant {
    return this.deadlines.next;
  }

  /** Keeps an answer, and returns all answers to the same query. */
  add(key: string, path: ReturnPath, answer: QueryAnswer, effects: Drops): Kept {
    const kept = this.byQuery.get(key) ?? { path, answers: [], sentAt: undefined };
    kept.answers.push(answer);
    this.byQuery.set(key, kept);
    this.deadlines.set(key, path.deadline);
    this.bytes += payloadOf(answer).length;
    while (this.byQuery.size > MAX_KEPT_QUERIES || this.bytes > MAX_KEPT_BYTES) {
      this.#forget(this.deadlines.takeDue(this.deadlines.next) as string, effects);
    }
    return kept;
  }

  /** Returns the answers to a repeated query, unless they may still be in flight. */
  toRepeat(key: string, now: Instant): Kept | undefined {
    const kept = this.byQuery.get(key);
    if (kept?.sentAt === undefined) return kept;
    return now - kept.sentAt >= kept.path.gapMs ? kept : undefined;
  }

  /** Returns the answers that wait for their requester to become a member. */
  unsent(): Kept[] {
    return [...this.byQuery.values()].filter(({ sentAt }) => sentAt === undefined);
  }

  expire(now: Instant, effects: Drops): void {
    for (let key; (key = this.deadlines.takeDue(now)) !== undefined;) this.#forget(key, effects);
  }

  #forget(key: string, effects: Drops): void {
    const { answers, sentAt } = this.byQuery.get(key) as Kept;
    this.byQuery.delete(key);
    for (const answer of answers) this.bytes -= payloadOf(answer).length;
    if (sentAt === undefined) effects.drop("answerToStranger");
  }
}
