/**
 * The PL/pgSQL functions behind durable maps and ticks. PostgreSQL caches their plans for each
 * connection, even behind a transaction pooler.
 *
 * Each function takes the schema version that its caller needs, and returns one string. The string
 * consists of records with tab-separated fields, and the first record starts with the server's
 * clock.
 * @see docs/internals/postgres.md#design-of-the-schema
 * @module
 */
import { DURABLE_COMMIT, IS_READ_ONLY } from "./postgres-database.ts";
import { SQLSTATE } from "./postgres-errors.ts";

/** Turns the body of a function into an SQL string. */
export type Quote = (body: string) => string;

/**
 * The functions refuse callers that need an older schema version than this. They must serve callers
 * of the previous release, so that rolling upgrades work.
 */
const OLDEST_SERVED = 1;

/**
 * The maximum number of expired rows, and of expired ticks, that one clean-up removes from
 * PostgreSQL.
 */
export const MAX_CLEANED_ROWS = 5000;

/**
 * A cursor that was not used for this long cannot be verified, and is treated as if the database
 * had been restored.
 */
const WITNESS_KEEP_MS = 86_400_000;
const WITNESS_RENEWAL_MS = 3_600_000;

/** Witness rows use the cluster name `%`, which cannot collide with any escaped cluster name. */
const WITNESSES = "cluster = '%' AND map = 'cursor'";

const NOW_US = "(date_part('epoch', clock_timestamp()) * 1000000)::bigint";

/**
 * These settings force index scans, because a plan that was cached while a table was nearly empty
 * must stay fast when the table grows.
 */
const INDEX_SCANS =
  "SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off";

/**
 * Like `INDEX_SCANS`, for a function that finds rows only by their primary key. It has fewer
 * settings, because each setting costs time.
 */
const KEY_LOOKUPS = "SET enable_seqscan = off";

/** Formats the row `r` as a record. The prefix `=` distinguishes an empty value from a deletion. */
const RECORD = `concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64'))`;

const IS_THE_KEY = "r.cluster = in_cluster AND r.map = in_map AND r.key = in_key";

/**
 * `pg_restore` creates indexes after it has copied the rows, so without the index the table may be
 * incomplete.
 */
export const lacksRows = (schema: string): string => `to_regclass('${schema}.rows_by_xid') IS NULL`;

export const RAISE_LOST_TABLES: string = `RAISE 'the tables were dropped, or are being restored' USING ERRCODE = '${SQLSTATE.lostTables}'`;

/** @param schema the quoted name of the schema */
export function postgresFunctions(schema: string, version: number, quote: Quote): string {
  const define = ({
    name,
    parameters,
    variables = "",
    settings = INDEX_SCANS,
    body,
  }: Definition): string => {
    const source = `
DECLARE
  now_us bigint := ${NOW_US};
  now_ms bigint := now_us / 1000;${variables}
BEGIN
  IF ${IS_READ_ONLY} OR known < ${OLDEST_SERVED} OR known > ${version} OR ${lacksRows(schema)} THEN
    IF ${IS_READ_ONLY} THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '${SQLSTATE.readOnlyTransaction}';
    ELSIF known < ${OLDEST_SERVED} OR known > ${version} THEN
      RAISE 'the schema has version ${version}, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > ${version} THEN '${SQLSTATE.olderSchema}' ELSE '${SQLSTATE.newerSchema}' END;
    END IF;
    ${RAISE_LOST_TABLES};
  END IF;${body}
END `;
    return `CREATE OR REPLACE FUNCTION ${signature(schema, name, parameters)}
RETURNS text LANGUAGE plpgsql ${settings} AS ${quote(source)};`;
  };
  return definitions(schema).map(define).concat(adoption(schema, quote)).join("\n\n");
}

/** The functions that nodes call. The schema may also contain functions of the application. */
export function functionSignatures(schema: string): string[] {
  return definitions(schema).map(({ name, parameters }) => signature(schema, name, parameters));
}

function definitions(schema: string): Definition[] {
  return [writeOne, write, readOne, read, load, changes, cleanUp, claimTick].map((part) =>
    part(schema),
  );
}

function signature(schema: string, name: string, parameters: string): string {
  return `${schema}.${name}(known int, in_cluster text, ${parameters})`;
}

/**
 * Creates a trigger that gives inserted rows the current transaction ID. Rows that a restore copies
 * into a live table have old transaction IDs, so no poll would find them.
 */
function adoption(schema: string, quote: Quote): string {
  return `CREATE OR REPLACE FUNCTION ${schema}.adopt_row() RETURNS trigger LANGUAGE plpgsql
AS ${quote("BEGIN NEW.xid := pg_current_xact_id(); RETURN NEW; END ")};
IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = '${schema}.rows'::regclass AND tgname = 'adopt_row') THEN
  CREATE TRIGGER adopt_row BEFORE INSERT ON ${schema}.rows FOR EACH ROW
  WHEN (NEW.xid <> pg_current_xact_id() AND NEW.cluster <> '%') EXECUTE FUNCTION ${schema}.adopt_row();
END IF;`;
}

interface Definition {
  readonly name: string;
  /** The parameters that follow the schema version and the cluster. */
  readonly parameters: string;
  readonly variables?: string;
  readonly settings?: string;
  readonly body: string;
}

/**
 * Writes the row that the variables `in_…` describe. Sets `answer` to its stamp and expiry or, if
 * the write is refused, to the current row.
 */
function writeRow(schema: string, longKey: string, imported: string): string {
  const expiry = "CASE WHEN in_value IS NULL THEN now_ms ELSE now_ms + in_ttl END";
  const isLater = `(${imported} IS NULL OR ${imported} > r.stamp)`;
  const returning = "RETURNING concat(r.stamp, chr(9), r.expires_at) INTO answer";
  return `
    IF if_stamp > 0 THEN
      UPDATE ${schema}.rows r SET stamp = coalesce(${imported}, greatest(now_us, r.stamp + 1)),
        writer = in_writer, value = in_value, xid = pg_current_xact_id(),
        expires_at = ${expiry}
      WHERE ${IS_THE_KEY} AND r.stamp = if_stamp AND ${isLater}
      ${returning};
    ELSE
      INSERT INTO ${schema}.rows AS r (cluster, map, key, long_key, stamp, writer, value, expires_at)
      VALUES (in_cluster, in_map, in_key, ${longKey}, coalesce(${imported}, now_us), in_writer, in_value,
        ${expiry})
      ON CONFLICT (cluster, map, key) DO UPDATE SET stamp = greatest(excluded.stamp, r.stamp + 1),
        writer = excluded.writer, value = excluded.value, expires_at = excluded.expires_at, xid = excluded.xid
      WHERE if_stamp IS NULL AND ${isLater}
      ${returning};
    END IF;
    IF NOT FOUND THEN
      answer := coalesce((SELECT ${RECORD} FROM ${schema}.rows r WHERE ${IS_THE_KEY}), '');
    END IF;`;
}

/**
 * Writes a single row, which is the usual case. Parsing a batch would take a tenth of the write's
 * time.
 */
function writeOne(schema: string): Definition {
  return {
    name: "write_row",
    parameters:
      "in_map text, in_key text, in_writer text, in_value bytea, in_ttl bigint, if_stamp bigint",
    variables: `
  durability text := ${DURABLE_COMMIT};
  answer text;`,
    settings: KEY_LOOKUPS,
    body: `${writeRow(schema, "NULL", "NULL::bigint")}
  RETURN concat(now_ms, chr(30), answer);`,
  };
}

/** The caller sorts the batch, so that concurrent batches lock their rows in the same order. */
function write(schema: string): Definition {
  const variables = `
  line text; f text[]; answer text; answers text[] := ARRAY[now_ms::text];
  in_map text; in_key text; in_writer text; in_value bytea; in_ttl bigint; if_stamp bigint; imported bigint;`;
  const body = `
  PERFORM ${DURABLE_COMMIT};
  FOREACH line IN ARRAY string_to_array(batch, chr(30)) LOOP
    f := string_to_array(line, chr(9), '');
    in_map := coalesce(f[1], ''); in_key := coalesce(f[2], ''); in_writer := coalesce(f[4], '');
    in_value := decode(substr(f[5], 2), 'base64');
    in_ttl := f[6]; if_stamp := f[7]; imported := f[8];${writeRow(schema, "f[3]", "imported")}
    answers := answers || answer;
  END LOOP;
  RETURN array_to_string(answers, chr(30));`;
  return { name: "write_rows", parameters: "batch text", variables, settings: KEY_LOOKUPS, body };
}

function readOne(schema: string): Definition {
  const body = `
  RETURN concat_ws(chr(30), now_ms, (SELECT ${RECORD} FROM ${schema}.rows r WHERE ${IS_THE_KEY}));`;
  return { name: "read_row", parameters: "in_map text, in_key text", settings: KEY_LOOKUPS, body };
}

/** `LIMIT` keeps the planner from joining the keys with all rows of the cluster. */
function read(schema: string): Definition {
  const body = `
  RETURN concat_ws(chr(30), now_ms, (SELECT string_agg(${RECORD}, chr(30))
    FROM unnest(string_to_array(batch, chr(30))) line, LATERAL (
      SELECT * FROM ${schema}.rows WHERE cluster = in_cluster
        AND map = split_part(line, chr(9), 1) AND key = split_part(line, chr(9), 2) LIMIT 1) r));`;
  return { name: "read_rows", parameters: "batch text", body };
}

function load(schema: string): Definition {
  const body = `
  RETURN concat_ws(chr(30), now_ms, (SELECT string_agg(${RECORD}, chr(30) ORDER BY r.key)
    FROM (SELECT * FROM ${schema}.rows WHERE cluster = in_cluster AND map = in_map AND key >= first_key
      ORDER BY key LIMIT max_rows) r));`;
  return { name: "load_rows", parameters: "in_map text, first_key text, max_rows bigint", body };
}

/**
 * A cursor contains the snapshot whose rows have all been delivered. New rows belong to
 * transactions that were open in that snapshot or began later, so a long transaction costs one
 * index lookup per poll.
 *
 * A cursor also names a witness: a row that was committed after the cursor's snapshot, and that
 * reveals a restore. A synchronous standby has the witness, and therefore reuses no transaction ID
 * of the snapshot. An older physical backup lacks the witness, and a logical restore changes the
 * witness's `xmin`.
 */
function changes(schema: string): Definition {
  const variables = `
  -- witness, delivered snapshot; between pages also: target snapshot, last xid, last map, last key
  c text[] := string_to_array(in_cursor, chr(9));
  witness text := c[1];
  seen pg_snapshot := c[2]::pg_snapshot;
  target pg_snapshot := coalesce(c[3]::pg_snapshot, pg_current_snapshot());
  last_xid xid8 := coalesce(c[4], '0')::xid8;
  witnessed_us bigint; is_restored boolean; records text; total int := 0; page_end text;`;
  const page = (transactions: string): string => `(SELECT * FROM ${schema}.rows
        WHERE cluster || '' = in_cluster AND ${transactions}
          AND (xid > last_xid OR xid = last_xid AND (map, key) > (c[5], c[6]))
          AND pg_visible_in_snapshot(xid, target) ORDER BY xid, map, key LIMIT max_rows + 1)`;
  const body = `
  SELECT stamp INTO witnessed_us FROM ${schema}.rows
  WHERE ${WITNESSES} AND key = witness AND xmin = xid::xid;
  is_restored := witness IS NOT NULL AND NOT FOUND;
  IF witnessed_us IS NULL THEN
    target := pg_current_snapshot();
  ELSE
    SELECT count(*), string_agg(${RECORD}, chr(30)) FILTER (WHERE n <= max_rows),
      min(concat_ws(chr(9), r.xid, r.map, r.key)) FILTER (WHERE n = max_rows)
    INTO total, records, page_end
    FROM (SELECT *, row_number() OVER (ORDER BY xid, map, key) n FROM (
      SELECT late.* FROM pg_snapshot_xip(seen) open_xid, LATERAL ${page("xid = open_xid AND open_xid >= last_xid")} late
      UNION ALL
      ${page("xid >= greatest(pg_snapshot_xmax(seen), last_xid) AND xid < pg_snapshot_xmax(target)")}
    ) candidates) r;
  END IF;
  IF witnessed_us IS NULL OR c[3] IS NULL AND total > 0
    OR witnessed_us < now_us - ${WITNESS_RENEWAL_MS * 1000} THEN
    PERFORM ${DURABLE_COMMIT};
    witness := concat(now_us, '-', pg_current_xact_id());
    INSERT INTO ${schema}.rows (cluster, map, key, stamp, writer, expires_at)
    VALUES ('%', 'cursor', witness, now_us, in_cluster, now_ms + ${WITNESS_KEEP_MS});
  ELSIF c[3] IS NULL THEN
    -- An idle poll writes nothing, and keeps its cursor.
    target := seen;
  END IF;
  RETURN concat_ws(chr(30), concat_ws(chr(9), now_ms, is_restored::text, (total > max_rows)::text, witness,
    CASE WHEN total > max_rows THEN concat_ws(chr(9), seen, target, page_end) ELSE target::text END), records);`;
  return { name: "changed_rows", parameters: "in_cursor text, max_rows bigint", variables, body };
}

/** Skips locked rows, so it cannot deadlock with a batch or with another clean-up. */
function cleanUp(schema: string): Definition {
  const remove = (table: string, condition: string): string => `
  DELETE FROM ${schema}.${table} WHERE ctid = ANY (ARRAY(SELECT ctid FROM ${schema}.${table}
    WHERE ${condition}
    ORDER BY expires_at LIMIT ${MAX_CLEANED_ROWS} FOR UPDATE SKIP LOCKED));`;
  const body = [
    remove("rows", "cluster || '' = in_cluster AND expires_at <= now_ms - keep_ms"),
    remove("rows", "cluster || '' = '%' AND expires_at <= now_ms"),
    remove("ticks", "expires_at < now_ms"),
    "\n  RETURN now_ms;",
  ];
  return { name: "clean_up", parameters: "keep_ms bigint", body: body.join("") };
}

function claimTick(schema: string): Definition {
  const body = `
  PERFORM ${DURABLE_COMMIT};
  INSERT INTO ${schema}.ticks AS t (cluster, ring, key, claimant, expires_at)
  VALUES (in_cluster, in_ring, in_key, in_claimant, now_ms + keep_ms)
  ON CONFLICT (cluster, ring, key) DO UPDATE
  SET claimant = excluded.claimant, expires_at = greatest(t.expires_at, excluded.expires_at)
  WHERE t.claimant = excluded.claimant OR t.expires_at < now_ms;
  RETURN concat(now_ms, chr(9), FOUND::text);`;
  const parameters = "in_ring text, in_key text, in_claimant text, keep_ms bigint";
  return { name: "claim_tick", parameters, body };
}
