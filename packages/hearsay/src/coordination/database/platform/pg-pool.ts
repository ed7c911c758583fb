/**
 * Runs statements on a `pg` pool, and discards the connection of a statement that is cancelled. The
 * functions in hearsay's schema are called as prepared statements.
 * @see docs/internals/postgres.md#prepared-statements
 * @module
 */
import type { Waiter } from "../../../core/kernel/index.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";
import { Submittable } from "./pg-call.ts";
import type { Callback, PgConnection, FunctionCall } from "./pg-call.ts";
import { driverError, isRowRejection, NoConnection, SQLSTATE } from "./postgres-errors.ts";

interface Client {
  /** This property is missing with `pg-native`. */
  readonly connection?: PgConnection;
  /** A client in pipeline mode refuses submittables. */
  readonly pipeline?: boolean;
  query(submittable: Submittable): unknown;
  query(text: string, values: string[], callback: Callback): unknown;
  on(event: "error", listener: Callback): unknown;
  removeListener(event: "error", listener: Callback): unknown;
}

interface Pool {
  readonly options: { readonly max: number };
  readonly totalCount: number;
  readonly idleCount: number;
  readonly waitingCount: number;
  connect(callback: (error: unknown, client: Client, release: Callback) => void): unknown;
}

interface Execution {
  readonly statement: string | FunctionCall;
  readonly values: string[];
  readonly waiter: Waiter<unknown>;
  /** The connection in use, which is set while the statement is in flight. */
  checkout: Checkout | undefined;
  cancellation: Error | undefined;
}

/**
 * A connection is returned after this many calls, because the pool applies `maxUses` and
 * `maxLifetimeSeconds` only when it gets a connection back.
 */
const CALLS_PER_CHECKOUT = 64;

export class PgPool {
  readonly #pool: Pool;
  #prepares = true;
  /**
   * The connection of a call that has just finished. The next call in this event-loop iteration
   * reuses it.
   */
  #spare: Checkout | undefined;

  private constructor(pool: Pool) {
    this.#pool = pool;
  }

  /** Wraps a `pg` pool. Returns `undefined` for any other source. */
  static of(source: object): PgPool | undefined {
    const isPool = "connect" in source && "idleCount" in source && "Client" in source;
    return isPool ? new PgPool(source as object as Pool) : undefined;
  }

  /**
   * The number of connections that nobody uses or waits for, including those that the pool may
   * still open.
   */
  get free(): number {
    const { options, totalCount, idleCount, waitingCount } = this.#pool;
    const spare = this.#spare?.isReleased === false ? 1 : 0;
    return options.max - totalCount + idleCount - waitingCount + spare;
  }

  /**
   * Runs a statement, and resolves the waiter with the rows or with `{ rows }`.
   * @returns a function that discards the statement's connection. A statement that is still waiting
   * for a connection is not sent. It rejects only when it gets a connection, because a request
   * cannot be removed from the pool's queue.
   */
  call(statement: string | FunctionCall, values: string[], waiter: Waiter<unknown>): () => void {
    const execution: Execution = {
      statement,
      values,
      waiter,
      checkout: undefined,
      cancellation: undefined,
    };
    this.#execute(execution);
    return () => {
      execution.cancellation = new Error("the statement timed out");
      execution.checkout?.end(execution.cancellation);
    };
  }

  #execute(execution: Execution): void {
    const { statement, values, waiter } = execution;
    this.#checkOut(waiter.reject, (checkout) => {
      if (execution.cancellation !== undefined) {
        checkout.release();
        return waiter.reject(new NoConnection("no connection", { cause: execution.cancellation }));
      }
      const isPlain = typeof statement === "string";
      const name = isPlain ? undefined : this.#prepares ? statement.name : "";
      execution.checkout = checkout;
      checkout.run(name, isPlain ? statement : statement.text, values, (error, result) => {
        execution.checkout = undefined;
        if (!error) {
          if (isPlain) checkout.release();
          else this.#checkIn(checkout);
          waiter.resolve(result);
        } else if (name && this.#adaptTo(error)) this.#execute(execution);
        else waiter.reject(error);
      });
    });
  }

  #checkOut(reject: (error: unknown) => void, use: (checkout: Checkout) => void): void {
    const spare = this.#spare;
    this.#spare = undefined;
    if (spare?.isReleased === false) return use(spare);
    const refuse = (cause: unknown): void => reject(new NoConnection("no connection", { cause }));
    try {
      this.#pool.connect((refusal, client, release) => {
        if (refusal) refuse(refusal);
        else use(new Checkout(client, release));
      });
    } catch (error) {
      // The pool creates its clients here, which fails for an invalid connection string.
      refuse(error);
    }
  }

  /**
   * Keeps the connection as the spare only if the pool has another idle connection, so that the
   * program's next query neither waits nor has to connect.
   */
  #checkIn(checkout: Checkout): void {
    const isDue = this.#pool.idleCount === 0 || checkout.calls === CALLS_PER_CHECKOUT;
    if (isDue || this.#spare !== undefined) return checkout.release();
    this.#spare = checkout;
    realTime.setImmediate(this.#releaseSpare);
  }

  readonly #releaseSpare = (): void => {
    this.#spare?.release();
    this.#spare = undefined;
  };

  /**
   * Stops preparing statements if the error indicates a pooler that does not keep them. Returns
   * whether the statement has certainly not run for that reason.
   */
  #adaptTo(error: unknown): boolean {
    const { code, message } = driverError(error);
    const isRefused = code === SQLSTATE.unknownStatement || code === SQLSTATE.duplicateStatement;
    // Also check the message, because a pooler that parses the protocol may use its own error code.
    if (isRefused || /prepared statement/iu.test(message)) this.#prepares = false;
    return isRefused;
  }
}

/**
 * A client that is checked out of the pool. Any error releases the client, and the pool then
 * discards it, unless the server has merely rolled back an ordinary statement.
 */
class Checkout {
  calls = 0;
  isReleased = false;
  readonly #client: Client;
  readonly #release: Callback;
  #done: Callback | undefined;
  #isPlain = false;

  constructor(client: Client, release: Callback) {
    this.#client = client;
    this.#release = release;
    client.on("error", this.end);
  }

  /** @param name `undefined` for a statement that is not a `FunctionCall` */
  run(name: string | undefined, text: string, values: string[], done: Callback): void {
    const client = this.#client;
    this.calls++;
    this.#done = done;
    this.#isPlain = name === undefined;
    try {
      if (name === undefined || client.connection === undefined || client.pipeline === true) {
        client.query(text, values, this.end);
      } else client.query(new Submittable(name, text, values, this.end));
    } catch (error) {
      this.end(error);
    }
  }

  release(error?: unknown): void {
    if (this.isReleased) return;
    this.isReleased = true;
    this.#client.removeListener("error", this.end);
    this.#release(error);
  }

  readonly end: Callback = (error, result) => {
    const done = this.#done;
    this.#done = undefined;
    if (error) this.release(this.#isPlain && leavesConnectionUsable(error) ? undefined : error);
    done?.(error, result);
  };
}

/** Leases are retried after these errors, and a new connection would cost several round trips. */
function leavesConnectionUsable(error: unknown): boolean {
  const { code } = driverError(error);
  return isRowRejection(code) || code === SQLSTATE.serializationFailure;
}
