/**
 * One call of a function in hearsay's schema, as a "submittable". Submittables are how `pg` lets a
 * library such as pg-copy-streams send its own protocol messages. The result is always one string,
 * so the call does not request a row description.
 * @see https://www.postgresql.org/docs/current/protocol-message-formats.html
 * @module
 */
import crypto from "node:crypto";

/**
 * A statement that returns one string as the column `result`. Its text and its values are ASCII.
 */
export interface FunctionCall {
  readonly name: string;
  readonly text: string;
}

export type Callback = (error: unknown, result?: unknown) => void;

export interface PgConnection {
  readonly stream: { write(bytes: string, encoding: "latin1"): unknown };
}

/**
 * The names of the statements that were prepared on each connection. A connection is discarded
 * after any error of such a statement.
 */
const PREPARED = new WeakMap<PgConnection, Set<string>>();

/** Executes the unnamed portal without a row limit, and commits. */
const EXECUTE_AND_SYNC = message("E", `\0${int32(0)}`) + message("S", "");

/**
 * The statement's name depends only on its text, because a pooler may let several programs share a
 * connection.
 */
export function functionCall(text: string): FunctionCall {
  const hash = crypto.createHash("sha256").update(text).digest("hex");
  return { name: `hearsay_${hash.slice(0, 32)}`, text };
}

/**
 * `text`, `values` and `callback` are public, because tracing libraries and `query_timeout` use
 * them.
 */
export class Submittable {
  readonly text: string;
  readonly values: string[];
  callback: Callback;
  /** The name is empty for the unnamed statement, which is parsed each time. */
  readonly #name: string;
  #result: unknown;

  constructor(name: string, text: string, values: string[], callback: Callback) {
    this.#name = name;
    this.text = text;
    this.values = values;
    this.callback = callback;
  }

  /**
   * Writes all messages as one string with one character per byte, which needs no buffer and only
   * one system call.
   */
  submit(connection: PgConnection): void {
    const name = this.#name;
    let bytes = bind(name, this.values) + EXECUTE_AND_SYNC;
    if (PREPARED.get(connection)?.has(name) !== true) {
      bytes = parse(name, this.text) + bytes;
      if (name !== "") PREPARED.set(connection, new Set(PREPARED.get(connection)).add(name));
    }
    connection.stream.write(bytes, "latin1");
  }

  handleDataRow({ fields }: { readonly fields: readonly unknown[] }): void {
    this.#result = fields[0];
  }

  /** Does nothing, because the commit comes after this message and may still fail. */
  handleCommandComplete(): void {}

  handleReadyForQuery(): void {
    this.callback(undefined, [{ result: this.#result }]);
  }

  handleError(error: unknown): void {
    this.callback(error);
  }
}

/** Builds a Parse message. It declares no parameter types, because the statement contains casts. */
function parse(name: string, text: string): string {
  return message("P", `${name}\0${text}\0${int16(0)}`);
}

/** Binds the unnamed portal. Without format codes, the parameters and the result are strings. */
function bind(name: string, values: readonly string[]): string {
  let body = `\0${name}\0${int16(0)}${int16(values.length)}`;
  for (const value of values) body += int32(value.length) + value;
  return message("B", body + int16(0));
}

function message(type: string, body: string): string {
  return type + int32(4 + body.length) + body;
}

function int16(value: number): string {
  return String.fromCharCode(value >> 8, value & 0xff);
}

function int32(value: number): string {
  return String.fromCharCode(value >> 24, (value >> 16) & 0xff, (value >> 8) & 0xff, value & 0xff);
}
