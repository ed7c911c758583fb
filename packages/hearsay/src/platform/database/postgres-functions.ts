/**
 * The PL/pgSQL functions behind durable maps and ticks. PostgreSQL caches their plans for each
 * connection, which a client behind a transaction pooler cannot do with prepared statements.
 *
 * Each function takes the schema version that its caller knows, and returns one string: records of
 * tab-separated fields, of which the first record starts with the server's clock.
 * @see docs/decisions/0067-postgres-schema.md
 * @module
 */
import { DURABLE_COMMIT, IS_READ_ONLY } from "../services/postgres-database.ts";
import { SQLSTATE } from "../services/postgres-errors.ts";

/** Turns the body of a function into an SQL string. */
export type Quote = (body: string) => string;

/** Expired rows and ticks that one clean-up removes from PostgreSQL, of each kind. */
const MAX_CLEANED_ROWS = 5000;

/** A cursor that was not used for this long cannot be verified, and counts as restored. */
const WITNESS_KEEP_MS = 86_400_000;
const WITNESS_RENEWAL_MS = 3_600_000;

/** No escaped cluster name is a lone `%`. */
const WITNESSES = "cluster = '%' AND map = 'cursor'";

const NOW_US = "(date_part('epoch', clock_timestamp()) * 1000000)::bigint";

/** A plan that was cached while a table was nearly empty must stay fast when the table grows. */
const INDEX_SCANS =
  "SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off";

/** The row `r` as a record. The prefix tells an empty value from a deletion. */
const RECORD = `concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64'))`;

/** `pg_restore` creates indexes after it has copied the rows, so without the index the table may be incomplete. */
export const lacksRows = (schema: string): string => `to_regclass('${schema}.rows_by_xid') IS NULL`;

export const RAISE_LOST_TABLES: string = `RAISE 'the tables were dropped, or are being restored' USING ERRCODE = '${SQLSTATE.lostTables}'`;

/** @param schema quoted */
export function postgresFunctions(schema: string, quote: Quote): string {
  const define = (name: string, parameters: string, variables: string, body: string): string => {
    const source = `
DECLARE
  now_us bigint := ${NOW_US};
  now_ms bigint := now_us / 1000;
  installed int := (SELECT max(version) FROM ${schema}.migrations);${variables}
BEGIN
  IF ${IS_READ_ONLY} THEN
    RAISE 'this server is a standby or read-only' USING ERRCODE = '${SQLSTATE.readOnlyTransaction}';
  ELSIF installed IS DISTINCT FROM known THEN
    RAISE 'the schema has version %, and this node needs version %', installed, known USING ERRCODE =
      CASE WHEN installed > known THEN '${SQLSTATE.newerSchema}' ELSE '${SQLSTATE.olderSchema}' END;
  ELSIF ${lacksRows(schema)} THEN
    ${RAISE_LOST_TABLES};
  END IF;${body}
END `;
    return `CREATE OR REPLACE FUNCTION ${schema}.${name}(known int, in_cluster text, ${parameters})
RETURNS text LANGUAGE plpgsql ${INDEX_SCANS} AS ${quote(source)};`;
  };
  return [write, read, load, changes, cleanUp, claimTick]
    .map((part) => define(...part(schema)))
    .concat(adoption(schema, quote))
    .join("\n\n");
}

/** Rows that a restore copies into a live table have old transaction IDs, which no poll would find. */
function adoption(schema: string, quote: Quote): string {
  return `CREATE OR REPLACE FUNCTION ${schema}.adopt_row() RETURNS trigger LANGUAGE plpgsql
AS ${quote("BEGIN NEW.xid := pg_current_xact_id(); RETURN NEW; END ")};
IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = '${schema}.rows'::regclass AND tgname = 'adopt_row') THEN
  CREATE TRIGGER adopt_row BEFORE INSERT ON ${schema}.rows FOR EACH ROW
  WHEN (NEW.xid <> pg_current_xact_id() AND NEW.cluster <> '%') EXECUTE FUNCTION ${schema}.adopt_row();
END IF;`;
}

type Definition = [name: string, parameters: string, variables: string, body: string];

/** The caller sorts the batch, so that concurrent batches lock their rows in the same order. */
function write(schema: string): Definition {
  const variables = `
  line text; f text[]; answers text[] := ARRAY[now_ms::text];
  durability text := ${DURABLE_COMMIT};
  new_value bytea; new_expiry bigint; if_stamp bigint; imported bigint; new_stamp bigint;`;
  const body = `
  FOREACH line IN ARRAY string_to_array(batch, chr(30)) LOOP
    -- map, key, long key, writer, value, time to live, expected stamp, imported stamp
    f := string_to_array(line, chr(9));
    new_value := decode(substr(nullif(f[5], ''), 2), 'base64');
    new_expiry := CASE WHEN new_value IS NULL THEN now_ms ELSE now_ms + nullif(f[6], '')::bigint END;
    if_stamp := nullif(f[7], '')::bigint;
    imported := nullif(f[8], '')::bigint;
    IF if_stamp > 0 THEN
      UPDATE ${schema}.rows r SET stamp = coalesce(imported, greatest(now_us, r.stamp + 1)),
        writer = f[4], value = new_value, expires_at = new_expiry, xid = pg_current_xact_id()
      WHERE r.cluster = in_cluster AND r.map = f[1] AND r.key = f[2]
        AND r.stamp = if_stamp AND (imported IS NULL OR imported > r.stamp)
      RETURNING r.stamp INTO new_stamp;
    ELSE
      INSERT INTO ${schema}.rows AS r (cluster, map, key, long_key, stamp, writer, value, expires_at)
      VALUES (in_cluster, f[1], f[2], nullif(f[3], ''), coalesce(imported, now_us), f[4], new_value, new_expiry)
      ON CONFLICT (cluster, map, key) DO UPDATE SET stamp = greatest(excluded.stamp, r.stamp + 1),
        writer = excluded.writer, value = excluded.value, expires_at = excluded.expires_at, xid = excluded.xid
      WHERE if_stamp IS NULL AND (imported IS NULL OR imported > r.stamp)
      RETURNING r.stamp INTO new_stamp;
    END IF;
    IF FOUND THEN
      answers := answers || concat(new_stamp, chr(9), new_expiry);
    ELSE
      answers := answers || coalesce((SELECT ${RECORD}
        FROM ${schema}.rows r WHERE r.cluster = in_cluster AND r.map = f[1] AND r.key = f[2]), '');
    END IF;
  END LOOP;
  RETURN array_to_string(answers, chr(30));`;
  return ["write_rows", "batch text", variables, body];
}

/** `LIMIT` keeps the planner from joining the keys with all rows of the cluster. */
function read(schema: string): Definition {
  const body = `
  RETURN concat_ws(chr(30), now_ms, (SELECT string_agg(${RECORD}, chr(30))
    FROM unnest(string_to_array(batch, chr(30))) line, LATERAL (
      SELECT * FROM ${schema}.rows WHERE cluster = in_cluster
        AND map = split_part(line, chr(9), 1) AND key = split_part(line, chr(9), 2) LIMIT 1) r));`;
  return ["read_rows", "batch text", "", body];
}

function load(schema: string): Definition {
  const body = `
  RETURN concat_ws(chr(30), now_ms, (SELECT string_agg(${RECORD}, chr(30) ORDER BY r.key)
    FROM (SELECT * FROM ${schema}.rows WHERE cluster = in_cluster AND map = in_map AND key >= first_key
      ORDER BY key LIMIT max_rows) r));`;
  return ["load_rows", "in_map text, first_key text, max_rows bigint", "", body];
}

/**
 * A cursor has the snapshot whose rows were all delivered. New rows belong to transactions that were
 * open in that snapshot or began later, so a long transaction costs one index lookup per poll.
 *
 * A cursor also names a witness: a row that was committed after its snapshot. A synchronous standby
 * has the witness, and therefore reuses no transaction ID of the snapshot. An older physical backup
 * lacks the witness, and a logical restore changes its `xmin`.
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
  return ["changed_rows", "in_cursor text, max_rows bigint", variables, body];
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
  return ["clean_up", "keep_ms bigint", "", body.join("")];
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
  return ["claim_tick", "in_ring text, in_key text, in_claimant text, keep_ms bigint", "", body];
}
