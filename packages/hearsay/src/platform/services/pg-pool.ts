/**
 * Calls a function of the schema on a pool of `pg`, as a prepared statement.
 *
 * The call is a "submittable", which is how `pg` lets a library such as pg-cursor send its own
 * protocol messages. The result is always one string, so the call asks for no row description.
 * @see docs/decisions/0089-prepared-statements.md
 * @module
 */
import { crypto } from "../builtins.ts";
import { driverError, SQLSTATE } from "./postgres-errors.ts";

/** A statement that returns one string as the column `result`. */
export interface FunctionCall {
  readonly name: string;
  readonly text: string;
}

type Callback = (error: unknown, result?: unknown) => void;

interface Connection {
  /** Before pg 8.2, all messages share this buffer, so they cannot be sent together. */
  readonly writer?: unknown;
  readonly stream: { cork?(): void; uncork?(): void };
  parse(message: { name: string; text: string }): void;
  bind(message: { statement: string; values: string[] }): void;
  execute(): void;
  sync(): void;
}

interface Client {
  /** Missing with `pg-native`. */
  readonly connection?: Connection;
  /** A client in pipeline mode refuses submittables. */
  readonly pipeline?: boolean;
  query(submittable: Submittable): unknown;
  query(text: string, values: string[], callback: Callback): unknown;
  on(event: "error", listener: Callback): unknown;
  removeListener(event: "error", listener: Callback): unknown;
}

interface Pool {
  connect(callback: (error: unknown, client: Client, release: Callback) => void): unknown;
}

/** The names that were prepared on each connection. A connection is discarded after any error. */
const PREPARED = new WeakMap<Connection, Set<string>>();

/** The name depends only on the text, because a pooler may let several programs share a connection. */
export function functionCall(text: string): FunctionCall {
  const hash = crypto().createHash("sha256").update(text).digest("hex");
  return { name: `hearsay_${hash.slice(0, 32)}`, text };
}

export class PgPool {
  readonly #pool: Pool;
  #prepares = true;

  private constructor(pool: Pool) {
    this.#pool = pool;
  }

  /** `undefined` unless the source is a pool of `pg`. */
  static of(source: object): PgPool | undefined {
    const isPool = "connect" in source && "waitingCount" in source && "Client" in source;
    return isPool ? new PgPool(source as Pool) : undefined;
  }

  /** Resolves with the rows, or with `{ rows }`. */
  call(call: FunctionCall, values: string[]): Promise<unknown> {
    return new Promise((resolve, reject) => this.#send(call, values, resolve, reject));
  }

  #send(
    call: FunctionCall,
    values: string[],
    resolve: (result: unknown) => void,
    reject: (error: unknown) => void,
  ): void {
    this.#pool.connect((refusal, client, release) => {
      if (refusal) return reject(refusal);
      const name = this.#prepares ? call.name : "";
      let isOver = false;
      const end: Callback = (error, result) => {
        if (isOver) return;
        isOver = true;
        client.removeListener("error", end);
        release(error);
        if (!error) resolve(result);
        else if (name !== "" && this.#adaptTo(error)) this.#send(call, values, resolve, reject);
        else reject(error);
      };
      client.on("error", end);
      try {
        if (takesSubmittables(client)) client.query(new Submittable(name, call.text, values, end));
        else client.query(call.text, values, end);
      } catch (error) {
        end(error);
      }
    });
  }

  /**
   * Stops preparing if the error shows a pooler that does not keep prepared statements. Returns
   * whether the statement has certainly not run for that reason.
   */
  #adaptTo(error: unknown): boolean {
    const { code, message } = driverError(error);
    const isRefused = code === SQLSTATE.unknownStatement || code === SQLSTATE.duplicateStatement;
    // A pooler that parses the protocol may have its own code.
    if (isRefused || /prepared statement/iu.test(message)) this.#prepares = false;
    return isRefused;
  }
}

function takesSubmittables({ connection, pipeline }: Client): boolean {
  return connection !== undefined && connection.writer === undefined && pipeline !== true;
}

/** `text`, `values` and `callback` are public, because tracing libraries and `query_timeout` use them. */
class Submittable {
  readonly text: string;
  readonly values: string[];
  callback: Callback;
  /** Empty for the unnamed statement, which is parsed each time. */
  readonly #name: string;
  #result: unknown;

  constructor(name: string, text: string, values: string[], callback: Callback) {
    this.#name = name;
    this.text = text;
    this.values = values;
    this.callback = callback;
  }

  submit(connection: Connection): void {
    const name = this.#name;
    connection.stream.cork?.();
    if (PREPARED.get(connection)?.has(name) !== true) {
      connection.parse({ name, text: this.text });
      if (name !== "") PREPARED.set(connection, new Set(PREPARED.get(connection)).add(name));
    }
    connection.bind({ statement: name, values: this.values });
    connection.execute();
    connection.sync();
    connection.stream.uncork?.();
  }

  handleDataRow({ fields }: { readonly fields: readonly unknown[] }): void {
    this.#result = fields[0];
  }

  /** The commit follows, and may still fail. */
  handleCommandComplete(): void {}

  handleReadyForQuery(): void {
    this.callback(undefined, [{ result: this.#result }]);
  }

  handleError(error: unknown): void {
    this.callback(error);
  }
}
