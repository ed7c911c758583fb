/**
 * Rows and ticks in PostgreSQL: encodes the arguments of the schema's functions, and decodes their
 * results. Both are strings, because drivers disagree about arrays, JSON, `bytea` and `bigint`.
 * @module
 */
import crypto from "node:crypto";
import type {
  AbortOptions,
  ChangedKey,
  DatabaseChanges,
  DatabaseRow,
  DatabaseServices,
  RowAnswer,
  RowStore,
  RowWrite,
  WriteOutcome,
} from "../../../core/kernel/index.ts";
import { escapeText, unescapeText } from "../../../runtime/platform/services/escaping.ts";
import { functionCall } from "./pg-call.ts";
import type { PostgresDatabase } from "./postgres-database.ts";
import { resultError } from "./postgres-errors.ts";
import type { PostgresRow } from "./postgres-errors.ts";
import type { Lane } from "./statement-limit.ts";
import { MAX_CLEANED_ROWS } from "./postgres-functions.ts";
import { FIELD_END, RECORD_END, ResultReader } from "./postgres-result.ts";
import { SCHEMA_VERSION } from "./postgres-schema.ts";

/**
 * Longer keys are indexed by their hash, because the key, the cluster name and the map name
 * together must fit into the 2,704 bytes of an index entry.
 */
const INDEXED_KEY_LENGTH = 512;

/** This is over 30,000 years, and is still a safe integer when added to the current time. */
const FOREVER_MS = 1e15;

const TEXT = "$::text";
const NUMBER = "nullif($::text, '')::bigint";
/**
 * An encoded value has a one-character prefix, which distinguishes an empty value from a deletion.
 */
const VALUE = "decode(substr(nullif($::text, ''), 2), 'base64')";

type BytesOf = (base64: string) => Uint8Array;

type Call = <T>(
  values: string[],
  options: AbortOptions | undefined,
  decode: (result: ResultReader) => T,
) => Promise<T>;

/** @param schema the quoted name of the schema */
export function rowsIn(
  postgres: PostgresDatabase,
  schema: string,
  cluster: string,
): Pick<DatabaseServices, "claimTick"> & { readonly rows: Required<RowStore> } {
  const id = escapeText(cluster);
  const invocation = (name: string, ...parameters: string[]): string => {
    const list = [TEXT, ...parameters].map((cast, i) => cast.replace("$", () => `$${i + 1}`));
    return `${schema}.${name}(${SCHEMA_VERSION}, ${list.join(", ")})`;
  };
  const prepare = (lane: Lane, text: string): Call => {
    const statement = functionCall(text);
    return (values, options, decode) =>
      postgres.decoded(lane, statement, values, options ?? {}, (rows) => decode(resultOf(rows)));
  };
  const define = (lane: Lane, name: string, ...parameters: string[]): Call =>
    prepare(lane, `SELECT ${invocation(name, ...parameters)} AS result`);
  const writeRow = define("writes", "write_row", TEXT, TEXT, TEXT, VALUE, NUMBER, NUMBER);
  const writeRows = define("writes", "write_rows", TEXT);
  const readRow = define("reads", "read_row", TEXT, TEXT);
  const readRows = define("reads", "read_rows", TEXT);
  const loadRows = define("reads", "load_rows", TEXT, TEXT, NUMBER);
  // A poll uses the "writes" lane because it commits a witness row.
  const changedRows = define("writes", "changed_rows", TEXT, NUMBER);
  const changedKeys = prepare("writes", selectKeys(invocation("changed_rows", TEXT, NUMBER)));
  const cleanUp = prepare("writes", countDeletions(schema, invocation("clean_up", NUMBER)));
  const claimTick = define("leases", "claim_tick", TEXT, TEXT, TEXT, NUMBER);

  function writeBatch(
    writes: readonly RowWrite[],
    options?: AbortOptions,
  ): Promise<RowAnswer<WriteOutcome>> {
    const sorted = writes
      .map((write, index) => ({ write, index, line: encodeWrite(write) }))
      .toSorted((a, b) => (a.line < b.line ? -1 : 1));
    return writeRows([id, sorted.map(({ line }) => line).join(RECORD_END)], options, (result) => {
      const items: WriteOutcome[] = [];
      for (const { write, index } of sorted) items[index] = decodeOutcome(write, result);
      return { items, nowMs: result.nowMs };
    });
  }

  return {
    rows: {
      write(writes, options) {
        const write = writes.length === 1 ? writes[0] : undefined;
        if (write === undefined || write.stamp !== undefined) return writeBatch(writes, options);
        const key = escapeText(write.key);
        if (key.length > INDEXED_KEY_LENGTH) return writeBatch(writes, options);
        const { map, writer, value, ttlMs, ifStamp } = write;
        return writeRow(
          [
            id,
            escapeText(map),
            key,
            escapeText(writer),
            base64(value),
            whole(ttlMs),
            `${ifStamp ?? ""}`,
          ],
          options,
          (result) => ({ items: [decodeOutcome(write, result)], nowMs: result.nowMs }),
        );
      },
      read(keys, options) {
        const only = keys.length === 1 ? keys[0] : undefined;
        if (only !== undefined) {
          return readRow([id, escapeText(only.map), indexed(only.key)], options, decodeRows);
        }
        const lines = keys.map(({ map, key }) => escapeText(map) + FIELD_END + indexed(key));
        return readRows([id, lines.join(RECORD_END)], options, decodeRows);
      },
      load(map, after, limit, options) {
        // Appending a space gives the next possible key, because the space is the lowest character
        // that an escaped key can contain.
        const first = after === undefined ? "" : `${indexed(after)} `;
        return loadRows([id, escapeText(map), first, whole(limit)], options, decodePage);
      },
      changes: (cursor, limit, options) =>
        changedRows([id, cursor ?? "", whole(limit)], options, (result) =>
          decodeChanges(result, decodePage),
        ),
      changedKeys: (cursor, limit, options) =>
        changedKeys([id, cursor ?? "", whole(limit)], options, (result) =>
          decodeChanges(result, decodeKeys),
        ),
      cleanUp: (keepMs, options) =>
        cleanUp([id, whole(keepMs)], options, (result) => {
          if (Number(result.field()) >= MAX_CLEANED_ROWS) options?.onBacklog?.();
        }),
    },
    claimTick({ ring, key, claimant, keepMs }, options) {
      const values = [id, indexed(ring), indexed(key), escapeText(claimant), whole(keepMs)];
      return claimTick(values, options, (result) => result.field() === "true");
    },
  };
}

/**
 * Reduces each row of a page to its map, key, stamp and size. This query is not stored as a
 * function in the schema, because a new schema version requires a manual migration wherever nodes
 * lack the privileges to migrate.
 */
function selectKeys(page: string): string {
  const fields = [1, 2, 3].map((field) => `split_part(line, chr(9), ${field})`).join(", ");
  return `SELECT string_agg(CASE WHEN n = 1 THEN line ELSE concat_ws(chr(9), ${fields}, octet_length(line)) END, chr(30) ORDER BY n) AS result
FROM unnest(string_to_array(${page}, chr(30))) WITH ORDINALITY AS page (line, n)`;
}

/**
 * Appends the number of rows that a call deletes to the call's result. Like `selectKeys`, this
 * avoids a new schema version. A query for the remaining rows would lack the planner settings of
 * the schema's functions, and could scan the table. The counters of `pg_stat_xact_all_tables` can
 * include earlier transactions, so they are read before and after the call.
 */
function countDeletions(schema: string, call: string): string {
  const deleted = ["rows", "ticks"]
    .map((table) => `pg_stat_get_xact_tuples_deleted(to_regclass('${schema}.${table}'))`)
    .join(" + ");
  return `WITH earlier AS MATERIALIZED (SELECT ${deleted} AS n),
  done AS MATERIALIZED (SELECT ${call} AS answer, n FROM earlier)
SELECT concat(answer, chr(9), ${deleted} - n) AS result FROM done`;
}

function resultOf(rows: readonly PostgresRow[]): ResultReader {
  const result = rows[0]?.["result"];
  if (typeof result !== "string") throw resultError("no row with a result");
  return new ResultReader(result);
}

function whole(amount: number | undefined): string {
  return amount === undefined ? "" : `${Math.min(Math.ceil(amount), FOREVER_MS)}`;
}

function base64(value: Uint8Array | undefined): string {
  return value === undefined ? "" : `=${value.toBase64()}`;
}

/** A hash cannot collide with a short key, because no escaped key starts with `%#`. */
function indexed(key: string): string {
  const escaped = escapeText(key);
  if (escaped.length <= INDEXED_KEY_LENGTH) return escaped;
  return `%#${crypto.createHash("sha256").update(escaped).digest("hex")}`;
}

function encodeWrite({ map, key, writer, value, ttlMs, ifStamp, stamp }: RowWrite): string {
  const id = indexed(key);
  return [
    escapeText(map),
    id,
    id.startsWith("%#") ? escapeText(key) : "",
    escapeText(writer),
    base64(value),
    whole(ttlMs),
    ifStamp ?? "",
    stamp ?? "",
  ].join(FIELD_END);
}

/**
 * A successful write returns only its stamp and expiry. A rejected write returns the current row,
 * if there is one.
 */
function decodeOutcome({ map, key, writer, value }: RowWrite, result: ResultReader): WriteOutcome {
  result.nextRecord();
  const first = result.field();
  if (!result.hasField) return { isWritten: false, row: undefined };
  const second = result.field();
  if (result.hasField) return { isWritten: false, row: decodeRow(first, second, result, ownBytes) };
  const expiresAt = value === undefined || second === "" ? undefined : Number(second);
  return { isWritten: true, row: { map, key, stamp: Number(first), writer, value, expiresAt } };
}

function decodeRows(result: ResultReader, bytesOf: BytesOf = ownBytes): RowAnswer<DatabaseRow> {
  const items: DatabaseRow[] = [];
  while (result.nextRecord())
    items.push(decodeRow(result.field(), result.field(), result, bytesOf));
  return { items, nowMs: result.nowMs };
}

function decodePage(result: ResultReader): RowAnswer<DatabaseRow> {
  return decodeRows(result, sharedBytes(result.length));
}

function decodeKeys(result: ResultReader): RowAnswer<ChangedKey> {
  const items: ChangedKey[] = [];
  while (result.nextRecord()) {
    const map = unescapeText(result.field());
    const key = detached(unescapeText(result.field()));
    items.push({ map, key, stamp: Number(result.field()), bytes: Number(result.field()) });
  }
  return { items, nowMs: result.nowMs };
}

function decodeChanges<Item>(
  result: ResultReader,
  decodeItems: (result: ResultReader) => RowAnswer<Item>,
): DatabaseChanges<Item> {
  const isRestored = result.field() === "true";
  const hasMore = result.field() === "true";
  const cursor = detached(result.rest());
  return { ...decodeItems(result), cursor, hasMore, isRestored };
}

/**
 * The values of a page share one buffer, because a buffer per value would lengthen the garbage
 * collector's pauses.
 */
function sharedBytes(characters: number): BytesOf {
  const page = Buffer.alloc(Math.ceil((characters * 3) / 4));
  const { buffer, byteOffset } = page;
  let used = 0;
  return (digits) => {
    const length = page.write(digits, used, "base64");
    used += length;
    return new Uint8Array(buffer, byteOffset + used - length, length);
  };
}

/** Copies the bytes, so that a small value does not retain a whole slab of the `Buffer` pool. */
function ownBytes(digits: string): Uint8Array {
  return new Uint8Array(Buffer.from(digits, "base64"));
}

/**
 * Copies a substring. V8 represents a substring as a view of the original string, so each key would
 * otherwise retain its whole page.
 */
function detached(part: string): string {
  return ` ${part}`.slice(1);
}

/** `map` and `key` are the first two fields of the current record. */
function decodeRow(map: string, key: string, result: ResultReader, bytesOf: BytesOf): DatabaseRow {
  const stamp = result.field();
  const writer = result.field();
  const expiry = result.field();
  const value = result.rest();
  return {
    map: unescapeText(map),
    key: detached(unescapeText(key)),
    stamp: Number(stamp),
    writer: unescapeText(writer),
    value: value === "" ? undefined : bytesOf(value.slice(1)),
    expiresAt: value === "" || expiry === "" ? undefined : Number(expiry),
  };
}
