/**
 * Limits the number of statements that hearsay runs on the server through one pool, including
 * abandoned statements. The pool's `max` option cannot do that, because it does not count discarded
 * connections.
 * @see docs/internals/postgres.md#stalls-and-dead-connections
 * @module
 */
import { RESPONSE_MS, ROUND_TRIP_MS, waitFor } from "../../../core/kernel/index.ts";
import type { Waiter } from "../../../core/kernel/index.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";
import { BUSY_BACKENDS, LostStatements } from "./lost-statements.ts";
import type { FunctionCall } from "./pg-call.ts";
import { isRefused, mayHaveRun, NoConnection, rowsOf } from "./postgres-errors.ts";
import type { PostgresRow } from "./postgres-errors.ts";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";

export type Statement = string | FunctionCall;

/**
 * The kinds of statements that can stall independently. For example, a lock on the table of durable
 * maps must not block the renewal of leases.
 */
export type Lane = "reads" | "writes" | "leases" | "discovery" | "setUp";

/**
 * Passes a statement to the driver. Returns a function that discards its connection, if the driver
 * allows that.
 */
type Send = (
  statement: Statement,
  values: string[],
  waiter: Waiter<unknown>,
) => (() => void) | undefined;

/** The application's connection pool, independent of the driver. */
export interface Connections {
  readonly send: Send;
  /**
   * Returns how many more statements would get a connection without waiting, given that durable
   * maps hold `heldByMaps` connections.
   */
  free(heldByMaps: number): number;
}

interface Call {
  readonly lane: Lane;
  readonly statement: Statement;
  readonly values: string[];
  readonly waiter: Waiter<unknown>;
  phase: "waiting" | "running" | "abandoned" | "ended";
  discard: (() => void) | undefined;
}

/**
 * The maximum number of statements that hearsay runs in PostgreSQL concurrently through one pool,
 * including those that have timed out. Further statements wait. Each of the five kinds of
 * statements may exceed the limit with its first statement, so the total is at most 12.
 */
const MAX_STATEMENTS = 8;

/**
 * The maximum number of concurrent statements in PostgreSQL that write to durable maps. Further
 * writes are batched. The limit exists because every kind of stall blocks these statements.
 */
const MAX_WRITE_STATEMENTS = 4;

/**
 * The maximum number of statements of one kind that have timed out but are still running in
 * PostgreSQL. Further statements of that kind fail until one of the running statements has
 * finished.
 */
const MAX_STALLED_STATEMENTS = 2;

/**
 * The maximum number of statements that have timed out, and that the PostgreSQL driver has not yet
 * completed or removed from its queue. Further calls fail immediately. The limit is several times
 * the 10 connections of a default `pg` pool.
 */
const MAX_ABANDONED_STATEMENTS = 64;

/**
 * The query that lists the backends may have to open a new connection, or may get a dead
 * connection.
 */
const LIST_TIMEOUT_MS = 3 * RESPONSE_MS;

export class StatementLimit {
  readonly #connections: Connections;
  readonly #lost = new LostStatements();
  readonly #waiting = new Set<Call>();
  readonly #running: Call[] = [];
  readonly #abandoned = new Set<Call>();
  #isReviewing = false;
  #isAdvancing = false;
  #listedAt = -Infinity;

  constructor(connections: Connections) {
    this.#connections = connections;
  }

  /**
   * Sends the statement as soon as the limit allows.
   * @returns a function that abandons the statement
   */
  call(lane: Lane, statement: Statement, values: string[], waiter: Waiter<unknown>): () => void {
    const call: Call = { lane, statement, values, waiter, phase: "waiting", discard: undefined };
    if (this.#abandoned.size >= MAX_ABANDONED_STATEMENTS) this.#refuse(call, backlogError());
    else if (this.#waiting.size === 0 && this.#hasCapacity(lane)) this.#start(call);
    else {
      this.#waiting.add(call);
      this.#advance();
    }
    return () => this.#giveUp(call);
  }

  #hasCapacity(lane: Lane): boolean {
    const lost = this.#lost.count(lane);
    if (lost >= MAX_STALLED_STATEMENTS) return false;
    const own = this.#running.reduce((sum, call) => sum + Number(call.lane === lane), lost);
    if (lane === "writes" && own >= MAX_WRITE_STATEMENTS) return false;
    if (isOfMaps(lane) && !this.#leavesConnection()) return false;
    return own === 0 || this.#running.length + this.#lost.count() < MAX_STATEMENTS;
  }

  /**
   * Whether a connection remains for leases if one more statement for durable maps starts. Maps may
   * always use one connection, because otherwise they could never run on a pool of size 1.
   */
  #leavesConnection(): boolean {
    let [running, abandoned] = [0, 0];
    for (const { lane } of this.#running) if (isOfMaps(lane)) running++;
    for (const { lane, discard } of this.#abandoned)
      if (isOfMaps(lane) && discard === undefined) abandoned++;
    // A statement that the server no longer runs has a dead connection, which may never be
    // returned.
    const lost = this.#lost.count("reads") + this.#lost.count("writes");
    const held = running + Math.min(abandoned, lost);
    return held === 0 || this.#connections.free(held) > 1;
  }

  #advance(): void {
    // Guard against reentry: a driver may complete a statement synchronously while it is being
    // started.
    if (this.#isAdvancing || this.#waiting.size === 0) return;
    this.#isAdvancing = true;
    for (const call of this.#waiting) {
      if (!this.#hasCapacity(call.lane)) continue;
      this.#waiting.delete(call);
      this.#start(call);
    }
    this.#isAdvancing = false;
    if (this.#waiting.size > 0 && this.#lost.count() > 0 && !this.#isReviewing) void this.#review();
  }

  #start(call: Call): void {
    call.phase = "running";
    this.#running.push(call);
    this.#hand(call, (isLost) => this.#release(call, isLost));
  }

  /** Passes a call to the driver. `release` runs if the call completes before it is abandoned. */
  #hand(call: Call, release?: (isLost: boolean) => void): void {
    const end = (isLost: boolean): void => {
      const { phase } = call;
      call.phase = "ended";
      if (phase === "running") release?.(isLost);
      else if (this.#abandoned.delete(call)) this.#advance();
    };
    const resolve = (result: unknown): void => (end(false), call.waiter.resolve(result));
    const reject = (error: unknown): void => (end(mayHaveRun(error)), call.waiter.reject(error));
    try {
      call.discard = this.#connections.send(call.statement, call.values, { resolve, reject });
    } catch (error) {
      reject(error);
    }
  }

  #release(call: Call, isLost: boolean): void {
    this.#running.splice(this.#running.indexOf(call), 1);
    if (isLost) this.#lost.add(call.lane, textOf(call.statement));
    this.#advance();
  }

  #giveUp(call: Call): void {
    if (call.phase === "waiting") this.#refuse(call, new Error("the statement timed out"));
    // If a discarded statement has not ended, it was in the pool's queue, and will not be sent.
    else if (this.#abandon(call)) this.#release(call, call.discard === undefined);
  }

  /** Abandons a call. Returns whether the call is still pending in the driver. */
  #abandon(call: Call): boolean {
    if (call.phase === "running") call.discard?.();
    if (call.phase !== "running") return false;
    call.phase = "abandoned";
    this.#abandoned.add(call);
    return true;
  }

  #refuse(call: Call, error: unknown): void {
    this.#waiting.delete(call);
    call.phase = "ended";
    const cause = error instanceof NoConnection ? error.cause : error;
    call.waiter.reject(new NoConnection("no connection", { cause }));
  }

  /**
   * Asks the server whether the lost statements are still running, and rejects the waiting calls
   * that these statements still block.
   */
  async #review(): Promise<void> {
    this.#isReviewing = true;
    const pauseMs = Math.min(this.#listedAt + ROUND_TRIP_MS - realTime.now(), ROUND_TRIP_MS);
    if (pauseMs > 0) await new Promise((resolve) => realTime.setTimeout(resolve, pauseMs));
    const { stalled, error } = await this.#lost
      .review(() => this.#listBackends())
      .then(
        (lanes) => ({ stalled: lanes, error: stallError() }),
        (failure: unknown) => ({ stalled: undefined, error: failure }),
      );
    this.#listedAt = realTime.now();
    const hopeless = [...this.#waiting].filter(({ lane }) => {
      return (stalled?.has(lane) ?? this.#lost.count(lane) > 0) && !this.#hasCapacity(lane);
    });
    for (const call of hopeless) this.#refuse(call, error);
    this.#isReviewing = false;
    this.#advance();
  }

  async #listBackends(): Promise<PostgresRow[]> {
    try {
      return rowsOf(
        await waitFor((waiter) => {
          const call: Call = { ...LIST, waiter };
          const timer = realTime.setTimeout(() => {
            this.#abandon(call);
            waiter.reject(new Error("the statement timed out"));
          }, LIST_TIMEOUT_MS);
          timer.unref();
          if (this.#abandoned.size >= MAX_ABANDONED_STATEMENTS) waiter.reject(backlogError());
          else this.#hand(call);
          return () => realTime.clearTimeout(timer);
        }),
      );
    } catch (error) {
      // A role that has no permission to list the backends must still recover from dead
      // connections.
      if (isRefused(error)) return [];
      throw error;
    }
  }
}

const LIST: Omit<Call, "waiter"> = {
  lane: "setUp",
  statement: BUSY_BACKENDS,
  values: [],
  phase: "running",
  discard: undefined,
};

function isOfMaps(lane: Lane): boolean {
  return lane === "reads" || lane === "writes";
}

export function textOf(statement: Statement): string {
  return typeof statement === "string" ? statement : statement.text;
}

function stallError(): Error {
  return new ServiceFailure({
    expected: "the server to finish earlier statements",
    received: "a server that still runs them after their timeout",
    remedy:
      "look in pg_stat_activity for a lock or a missing synchronous standby. The node resumes when these statements end",
    mayHaveRun: false,
  });
}

function backlogError(): Error {
  return new ServiceFailure({
    expected: "answers to earlier statements",
    received: `none to ${MAX_ABANDONED_STATEMENTS} of them`,
    remedy: "check the database, and give the pool a query_timeout and a connectionTimeoutMillis",
    mayHaveRun: false,
  });
}
