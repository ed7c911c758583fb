/**
 * Tracks the queries that this node has sent, until all members have answered or they time out.
 * @module
 */
import { Deadlines, earlier, later, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { SerfQueryProgress } from "./commands.ts";
import { ANSWER_IS_ACK, payloadOf, PING_QUERY } from "./wire.ts";
import type { QueryAnswer, Query } from "./wire.ts";

/**
 * Running queries of this node. More are refused with `ERR_QUEUE_FULL`. Each keeps sets of all
 * members.
 */
export const MAX_OWN_QUERIES = 256;

/**
 * Members that get a query again in one round. Gossip reaches the others. The limit bounds the
 * burst.
 */
const MAX_ASKED_AGAIN = 64;

/**
 * So many of them get it at once, of all queries together, and the next ones after the gap. 3 ms of
 * work, and then time for pings.
 */
const BURST = 16;
const BURST_GAP_MS = 2;

/**
 * The query's timeout is divided into so many rounds, and it is resent between them. Three retries.
 */
const ROUNDS = 4;

interface OwnQuery {
  /** The id of the command. */
  readonly id: number;
  readonly message: Query;
  readonly deadline: Instant;
  /** Members that match and have not answered. */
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
    const heard = isAck ? query.acked : query.answered;
    // An answer can arrive several times if it was relayed.
    if (heard.has(from)) return;
    heard.add(from);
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
   * Sends the query again to members that gossip may have missed. A member that has it ignores it.
   */
  #askAgain({ id, message, deadline, waiting, acked }: OwnQuery, now: Instant): void {
    const silent = [...waiting].filter((name) => !acked.has(name));
    for (const name of silent.slice(0, MAX_ASKED_AGAIN)) this.repeats.push([id, name]);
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
