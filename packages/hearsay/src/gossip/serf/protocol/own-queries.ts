/**
 * Tracks each query that this node has sent, until all members have responded or the query times
 * out.
 * @module
 */
import { Deadlines, earlier, later, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { SerfQueryProgress } from "./commands.ts";
import { ANSWER_IS_ACK, payloadOf, PING_QUERY, QUERY_FLAG } from "./wire.ts";
import type { QueryAnswer, Query } from "./wire.ts";

/**
 * The number of this node's queries that are in flight, because each query keeps sets of all
 * members. Further queries are refused with `ERR_QUEUE_FULL`.
 */
export const MAX_OWN_QUERIES = 256;

/**
 * The number of members to which a query is resent in one round, which bounds the burst. Further
 * members take their turn in the next round.
 */
const MAX_ASKED_AGAIN = 64;

/**
 * Retries of all queries are sent in bursts of this size. A burst takes about 3 ms, and the pause
 * after it leaves time for pings.
 */
const BURST = 16;
const BURST_GAP_MS = 2;

/**
 * A query's timeout is divided into this many rounds. The query is resent between the rounds, which
 * gives three retries.
 */
export const ROUNDS = 4;

interface OwnQuery {
  readonly id: number;
  readonly message: Query;
  readonly deadline: Instant;
  /** The members that match the filter but have not responded yet. */
  readonly waiting: Set<string>;
  readonly acked: Set<string>;
  readonly answered: Set<string>;
}

type Repeat = readonly [id: number, member: string];

export interface OwnQueriesEffects {
  notify(event: SerfQueryProgress): void;
  /** Sends the query to a single member. */
  askAgain(name: string, query: Query): void;
  drop(reason: string): void;
}

export class OwnQueries {
  private readonly byId = new LazyMap<number, OwnQuery>();
  private readonly deadlines = new Deadlines<number>();
  private repeats: Repeat[] = [];
  private nextBurst = NEVER;

  get deadline(): Instant {
    return earlier(this.deadlines.next, this.nextBurst);
  }

  get size(): number {
    return this.byId.size;
  }

  start(id: number, message: Query, members: readonly string[], now: Instant, ms: number): void {
    const sets = {
      waiting: new Set(members),
      acked: new Set<string>(),
      answered: new Set<string>(),
    };
    this.byId.set(id, { id, message, deadline: later(now, ms), ...sets });
    this.deadlines.set(id, members.length === 0 ? now : later(now, ms / ROUNDS));
  }

  handleAnswer(answer: QueryAnswer, effects: OwnQueriesEffects): void {
    const query = this.#find(answer);
    if (query === undefined) return effects.drop("lateAnswer");
    const { id } = query;
    const { from } = answer;
    const isAck = (answer.flags & ANSWER_IS_ACK) !== 0;
    const received = isAck ? query.acked : query.answered;
    // An answer can arrive several times if it was relayed or sent again.
    if (received.has(from)) return;
    // A response can end the query, so it stands in for an acknowledgement that was lost.
    if (!isAck && (query.message.flags & QUERY_FLAG.ack) !== 0 && !query.acked.has(from)) {
      query.acked.add(from);
      effects.notify({ type: "serfAck", id, from });
    }
    received.add(from);
    if (isAck) effects.notify({ type: "serfAck", id, from });
    else effects.notify({ type: "serfAnswer", id, from, payload: payloadOf(answer) });
    if (isAck && query.message.name !== PING_QUERY) return;
    query.waiting.delete(from);
    if (query.waiting.size === 0) this.#end(query, effects);
  }

  handleTimeout(now: Instant, effects: OwnQueriesEffects): void {
    for (;;) {
      const id = this.deadlines.takeDue(now);
      if (id === undefined) return this.#sendBurst(now, effects);
      const query = this.byId.get(id);
      if (query === undefined) continue;
      if (query.deadline <= now || query.waiting.size === 0) this.#end(query, effects);
      else this.#askAgain(query, now);
    }
  }

  /**
   * Resends the query to members that have not responded, first to those that may have missed it. A
   * member that already has the query repeats its answers, and does not run its handler again.
   */
  #askAgain({ id, message, deadline, waiting, acked }: OwnQuery, now: Instant): void {
    const silent = [...waiting].toSorted((a, b) => Number(acked.has(a)) - Number(acked.has(b)));
    for (const name of silent.slice(0, MAX_ASKED_AGAIN)) {
      this.repeats.push([id, name]);
      // Move the member to the end, because members without a handler never respond.
      waiting.delete(name);
      waiting.add(name);
    }
    const round = message.timeoutNs / 1_000_000 / ROUNDS;
    this.deadlines.set(id, earlier(deadline, later(now, round)));
  }

  #sendBurst(now: Instant, effects: OwnQueriesEffects): void {
    if (this.nextBurst !== NEVER && now < this.nextBurst) return;
    const burst = this.repeats.splice(0, BURST);
    this.nextBurst = this.repeats.length > 0 ? later(now, BURST_GAP_MS) : NEVER;
    for (const [id, name] of burst) {
      const query = this.byId.get(id);
      if (query?.waiting.has(name) === true) effects.askAgain(name, query.message);
    }
  }

  #find({ ltime, id }: QueryAnswer): OwnQuery | undefined {
    for (const query of this.byId.values()) {
      if (query.message.ltime === ltime && query.message.id === id) return query;
    }
    return undefined;
  }

  #end({ id, waiting }: OwnQuery, effects: OwnQueriesEffects): void {
    this.byId.delete(id);
    this.deadlines.delete(id);
    this.repeats = this.repeats.filter(([of]) => of !== id);
    if (this.repeats.length === 0) this.nextBurst = NEVER;
    effects.notify({ type: "serfQueryDone", id, unanswered: [...waiting].toSorted() });
  }
}
