/**
 * Rows and ticks in PostgreSQL: encodes the arguments of the schema's functions, and decodes their
 * results. Both are strings, because drivers disagree about arrays, JSON, `bytea` and `bigint`.
 * @module
 */
import type {
  AbortOptions,
  DatabaseRow,
  DatabaseServices,
  RowAnswer,
  RowWrite,
  WriteOutcome,
} from "../../core/kernel/index.ts";
import { crypto } from "../builtins.ts";
import { escapeText, unescapeText } from "../services/escaping.ts";
import type { PostgresDatabase } from "../services/postgres-database.ts";
import { resultError } from "../services/postgres-errors.ts";
import { SCHEMA_VERSION } from "./postgres-schema.ts";

/** Escaped strings and base64 contain neither separator. */
const FIELD = "\t";
const RECORD = "\u001E";

/** Longer keys are indexed by their hash: with cluster and map, they must fit into the 2,704 bytes of an index entry. */
const INDEXED_KEY_LENGTH = 512;

/** Over 30,000 years, and still a safe integer when added to the clock. */
const FOREVER_MS = 1e15;

interface Result {
  readonly nowMs: number;
  /** The fields behind the clock. */
  readonly head: readonly string[];
  readonly records: readonly string[];
}

/** @param schema quoted */
export function rowsIn(
  postgres: PostgresDatabase,
  schema: string,
  cluster: string,
): Pick<DatabaseServices, "rows" | "claimTick"> {
  const statements: Record<string, string> = {};
  const call = async (
    name: string,
    values: readonly (string | number)[],
    options: AbortOptions = {},
  ): Promise<Result> => {
    const all = [escapeText(cluster), ...values];
    const text = (statements[name] ??= statementOf(schema, name, all));
    const [row] = await postgres.rows(text, all.map(String), options);
    if (typeof row?.["result"] !== "string") throw resultError("no row with a result");
    const records = row["result"].split(RECORD);
    const [nowMs, ...head] = (records.shift() ?? "").split(FIELD);
    return { nowMs: Number(nowMs), head, records };
  };
  return {
    rows: {
      async write(writes, options) {
        const sorted = writes
          .map((write, index) => ({ write, index, line: encodeWrite(write) }))
          .toSorted((a, b) => (a.line < b.line ? -1 : 1));
        const batch = sorted.map(({ line }) => line).join(RECORD);
        const { nowMs, records } = await call("write_rows", [batch], options);
        const items: WriteOutcome[] = [];
        for (const [i, { write, index }] of sorted.entries()) {
          items[index] = decodeOutcome(write, records[i] ?? "");
        }
        return { items, nowMs };
      },
      async read(keys, options) {
        const lines = keys.map(({ map, key }) => escapeText(map) + FIELD + indexed(key));
        return decodeRows(await call("read_rows", [lines.join(RECORD)], options));
      },
      async load(map, after, limit, options) {
        // The space is the lowest character of an escaped key.
        const first = after === undefined ? "" : `${indexed(after)} `;
        return decodePage(await call("load_rows", [escapeText(map), first, whole(limit)], options));
      },
      async changes(cursor, limit, options) {
        const result = await call("changed_rows", [cursor ?? "", whole(limit)], options);
        const [isRestored, hasMore, ...next] = result.head;
        return {
          ...decodeRows(result),
          cursor: next.join(FIELD),
          hasMore: hasMore === "true",
          isRestored: isRestored === "true",
        };
      },
      cleanUp: async (keepMs, options) => void (await call("clean_up", [whole(keepMs)], options)),
    },
    async claimTick({ ring, key, claimant, keepMs }, options) {
      const values = [indexed(ring), indexed(key), escapeText(claimant), whole(keepMs)];
      return (await call("claim_tick", values, options)).head[0] === "true";
    },
  };
}

function statementOf(schema: string, name: string, values: readonly (string | number)[]): string {
  const parameters = values.map((value, i) =>
    typeof value === "number" ? `$${i + 1}::text::bigint` : `$${i + 1}::text`,
  );
  return `SELECT ${schema}.${name}(${SCHEMA_VERSION}, ${parameters.join(", ")}) AS result`;
}

function whole(amount: number): number {
  return Math.min(Math.ceil(amount), FOREVER_MS);
}

/** No escaped key starts with `%#`. */
function indexed(key: string): string {
  const escaped = escapeText(key);
  if (escaped.length <= INDEXED_KEY_LENGTH) return escaped;
  return `%#${crypto().createHash("sha256").update(escaped).digest("hex")}`;
}

function encodeWrite({ map, key, writer, value, ttlMs, ifStamp, stamp }: RowWrite): string {
  const id = indexed(key);
  const bytes = value && Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return [
    escapeText(map),
    id,
    id.startsWith("%#") ? escapeText(key) : "",
    escapeText(writer),
    bytes === undefined ? "" : `=${bytes.toString("base64")}`,
    ttlMs === undefined ? "" : whole(ttlMs),
    ifStamp ?? "",
    stamp ?? "",
  ].join(FIELD);
}

/** A successful write returns only its stamp and expiry; a refused one returns the current row, if any. */
function decodeOutcome({ map, key, writer, value }: RowWrite, record: string): WriteOutcome {
  if (record === "") return { isWritten: false, row: undefined };
  const [stamp, expiry, more] = record.split(FIELD);
  if (more !== undefined) return { isWritten: false, row: decodeRow(record, ownBytes) };
  const expiresAt = value === undefined || expiry === "" ? undefined : Number(expiry);
  return { isWritten: true, row: { map, key, stamp: Number(stamp), writer, value, expiresAt } };
}

function decodeRows({ nowMs, records }: Result): RowAnswer<DatabaseRow> {
  return { items: records.map((record) => decodeRow(record, ownBytes)), nowMs };
}

/** The values of a page share one buffer: a buffer for each would lengthen the garbage collector's pauses during a load. */
function decodePage({ nowMs, records }: Result): RowAnswer<DatabaseRow> {
  let digits = 0;
  for (const record of records) digits += record.length - record.lastIndexOf(FIELD);
  const page = Buffer.alloc(Math.ceil((digits * 3) / 4));
  const { buffer, byteOffset } = page;
  let used = 0;
  const sharedBytes = (base64: string): Uint8Array => {
    const length = page.write(base64, used, "base64");
    used += length;
    return new Uint8Array(buffer, byteOffset + used - length, length);
  };
  return { items: records.map((record) => decodeRow(record, sharedBytes)), nowMs };
}

/** The copy keeps a small value from retaining a slab of Buffer's pool. */
function ownBytes(base64: string): Uint8Array {
  return new Uint8Array(Buffer.from(base64, "base64"));
}

/** V8 keeps a part of a string as a view, so each key would retain its whole page. */
function detached(part: string): string {
  return ` ${part}`.slice(1);
}

function decodeRow(record: string, bytesOf: (base64: string) => Uint8Array): DatabaseRow {
  const [map = "", key = "", stamp, writer = "", expiry, value = ""] = record.split(FIELD);
  return {
    map: unescapeText(map),
    key: detached(unescapeText(key)),
    stamp: Number(stamp),
    writer: unescapeText(writer),
    value: value === "" ? undefined : bytesOf(value.slice(1)),
    expiresAt: value === "" || expiry === "" ? undefined : Number(expiry),
  };
}
