-- Version 2 of the schema of postgres(pool), from pg_dump. Do not edit it.
CREATE SCHEMA hearsay;
CREATE FUNCTION hearsay.adopt_row() RETURNS trigger
    LANGUAGE plpgsql
    AS $$BEGIN NEW.xid := pg_current_xact_id(); RETURN NEW; END $$;
CREATE FUNCTION hearsay.changed_rows(known integer, in_cluster text, in_cursor text, max_rows bigint) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
  -- witness, delivered snapshot; between pages also: target snapshot, last xid, last map, last key
  c text[] := string_to_array(in_cursor, chr(9));
  witness text := c[1];
  seen pg_snapshot := c[2]::pg_snapshot;
  target pg_snapshot := coalesce(c[3]::pg_snapshot, pg_current_snapshot());
  last_xid xid8 := coalesce(c[4], '0')::xid8;
  witnessed_us bigint; is_restored boolean; records text; total int := 0; page_end text;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
  SELECT stamp INTO witnessed_us FROM "hearsay".rows
  WHERE cluster = '%' AND map = 'cursor' AND key = witness AND xmin = xid::xid;
  is_restored := witness IS NOT NULL AND NOT FOUND;
  IF witnessed_us IS NULL THEN
    target := pg_current_snapshot();
  ELSE
    SELECT count(*), string_agg(concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64')), chr(30)) FILTER (WHERE n <= max_rows),
      min(concat_ws(chr(9), r.xid, r.map, r.key)) FILTER (WHERE n = max_rows)
    INTO total, records, page_end
    FROM (SELECT *, row_number() OVER (ORDER BY xid, map, key) n FROM (
      SELECT late.* FROM pg_snapshot_xip(seen) open_xid, LATERAL (SELECT * FROM "hearsay".rows
        WHERE cluster || '' = in_cluster AND xid = open_xid AND open_xid >= last_xid
          AND (xid > last_xid OR xid = last_xid AND (map, key) > (c[5], c[6]))
          AND pg_visible_in_snapshot(xid, target) ORDER BY xid, map, key LIMIT max_rows + 1) late
      UNION ALL
      (SELECT * FROM "hearsay".rows
        WHERE cluster || '' = in_cluster AND xid >= greatest(pg_snapshot_xmax(seen), last_xid) AND xid < pg_snapshot_xmax(target)
          AND (xid > last_xid OR xid = last_xid AND (map, key) > (c[5], c[6]))
          AND pg_visible_in_snapshot(xid, target) ORDER BY xid, map, key LIMIT max_rows + 1)
    ) candidates) r;
  END IF;
  IF witnessed_us IS NULL OR c[3] IS NULL AND total > 0
    OR witnessed_us < now_us - 3600000000 THEN
    PERFORM CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN set_config('synchronous_commit', 'on', true) END;
    witness := concat(now_us, '-', pg_current_xact_id());
    INSERT INTO "hearsay".rows (cluster, map, key, stamp, writer, expires_at)
    VALUES ('%', 'cursor', witness, now_us, in_cluster, now_ms + 86400000);
  ELSIF c[3] IS NULL THEN
    -- An idle poll writes nothing, and keeps its cursor.
    target := seen;
  END IF;
  RETURN concat_ws(chr(30), concat_ws(chr(9), now_ms, is_restored::text, (total > max_rows)::text, witness,
    CASE WHEN total > max_rows THEN concat_ws(chr(9), seen, target, page_end) ELSE target::text END), records);
END $$;
CREATE FUNCTION hearsay.claim_tick(known integer, in_cluster text, in_ring text, in_key text, in_claimant text, keep_ms bigint) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
  PERFORM CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN set_config('synchronous_commit', 'on', true) END;
  INSERT INTO "hearsay".ticks AS t (cluster, ring, key, claimant, expires_at)
  VALUES (in_cluster, in_ring, in_key, in_claimant, now_ms + keep_ms)
  ON CONFLICT (cluster, ring, key) DO UPDATE
  SET claimant = excluded.claimant, expires_at = greatest(t.expires_at, excluded.expires_at)
  WHERE t.claimant = excluded.claimant OR t.expires_at < now_ms;
  RETURN concat(now_ms, chr(9), FOUND::text);
END $$;
CREATE FUNCTION hearsay.clean_up(known integer, in_cluster text, keep_ms bigint) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
  DELETE FROM "hearsay".rows WHERE ctid = ANY (ARRAY(SELECT ctid FROM "hearsay".rows
    WHERE cluster || '' = in_cluster AND expires_at <= now_ms - keep_ms
    ORDER BY expires_at LIMIT 5000 FOR UPDATE SKIP LOCKED));
  DELETE FROM "hearsay".rows WHERE ctid = ANY (ARRAY(SELECT ctid FROM "hearsay".rows
    WHERE cluster || '' = '%' AND expires_at <= now_ms
    ORDER BY expires_at LIMIT 5000 FOR UPDATE SKIP LOCKED));
  DELETE FROM "hearsay".ticks WHERE ctid = ANY (ARRAY(SELECT ctid FROM "hearsay".ticks
    WHERE expires_at < now_ms
    ORDER BY expires_at LIMIT 5000 FOR UPDATE SKIP LOCKED));
  RETURN now_ms;
END $$;
CREATE FUNCTION hearsay.load_rows(known integer, in_cluster text, in_map text, first_key text, max_rows bigint) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
  RETURN concat_ws(chr(30), now_ms, (SELECT string_agg(concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64')), chr(30) ORDER BY r.key)
    FROM (SELECT * FROM "hearsay".rows WHERE cluster = in_cluster AND map = in_map AND key >= first_key
      ORDER BY key LIMIT max_rows) r));
END $$;
CREATE FUNCTION hearsay.read_row(known integer, in_cluster text, in_map text, in_key text) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
  RETURN concat_ws(chr(30), now_ms, (SELECT concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64')) FROM "hearsay".rows r WHERE r.cluster = in_cluster AND r.map = in_map AND r.key = in_key));
END $$;
CREATE FUNCTION hearsay.read_rows(known integer, in_cluster text, batch text) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
  RETURN concat_ws(chr(30), now_ms, (SELECT string_agg(concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64')), chr(30))
    FROM unnest(string_to_array(batch, chr(30))) line, LATERAL (
      SELECT * FROM "hearsay".rows WHERE cluster = in_cluster
        AND map = split_part(line, chr(9), 1) AND key = split_part(line, chr(9), 2) LIMIT 1) r));
END $$;
CREATE FUNCTION hearsay.write_row(known integer, in_cluster text, in_map text, in_key text, in_writer text, in_value bytea, in_ttl bigint, if_stamp bigint) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
  durability text := CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN set_config('synchronous_commit', 'on', true) END;
  answer text;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
    IF if_stamp > 0 THEN
      UPDATE "hearsay".rows r SET stamp = coalesce(NULL::bigint, greatest(now_us, r.stamp + 1)),
        writer = in_writer, value = in_value, xid = pg_current_xact_id(),
        expires_at = CASE WHEN in_value IS NULL THEN now_ms ELSE now_ms + in_ttl END
      WHERE r.cluster = in_cluster AND r.map = in_map AND r.key = in_key AND r.stamp = if_stamp AND (NULL::bigint IS NULL OR NULL::bigint > r.stamp)
      RETURNING concat(r.stamp, chr(9), r.expires_at) INTO answer;
    ELSE
      INSERT INTO "hearsay".rows AS r (cluster, map, key, long_key, stamp, writer, value, expires_at)
      VALUES (in_cluster, in_map, in_key, NULL, coalesce(NULL::bigint, now_us), in_writer, in_value,
        CASE WHEN in_value IS NULL THEN now_ms ELSE now_ms + in_ttl END)
      ON CONFLICT (cluster, map, key) DO UPDATE SET stamp = greatest(excluded.stamp, r.stamp + 1),
        writer = excluded.writer, value = excluded.value, expires_at = excluded.expires_at, xid = excluded.xid
      WHERE if_stamp IS NULL AND (NULL::bigint IS NULL OR NULL::bigint > r.stamp)
      RETURNING concat(r.stamp, chr(9), r.expires_at) INTO answer;
    END IF;
    IF NOT FOUND THEN
      answer := coalesce((SELECT concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64')) FROM "hearsay".rows r WHERE r.cluster = in_cluster AND r.map = in_map AND r.key = in_key), '');
    END IF;
  RETURN concat(now_ms, chr(30), answer);
END $$;
CREATE FUNCTION hearsay.write_rows(known integer, in_cluster text, batch text) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    AS $$
DECLARE
  now_us bigint := (date_part('epoch', clock_timestamp()) * 1000000)::bigint;
  now_ms bigint := now_us / 1000;
  line text; f text[]; answer text; answers text[] := ARRAY[now_ms::text];
  in_map text; in_key text; in_writer text; in_value bytea; in_ttl bigint; if_stamp bigint; imported bigint;
BEGIN
  IF current_setting('transaction_read_only') = 'on' OR known < 1 OR known > 2 OR to_regclass('"hearsay".rows_by_xid') IS NULL THEN
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE 'this server is a standby or read-only' USING ERRCODE = '25006';
    ELSIF known < 1 OR known > 2 THEN
      RAISE 'the schema has version 2, and this node needs version %', known USING ERRCODE =
        CASE WHEN known > 2 THEN 'HS002' ELSE 'HS001' END;
    END IF;
    RAISE 'the tables were dropped, or are being restored' USING ERRCODE = 'HS003';
  END IF;
  PERFORM CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') THEN set_config('synchronous_commit', 'on', true) END;
  FOREACH line IN ARRAY string_to_array(batch, chr(30)) LOOP
    f := string_to_array(line, chr(9), '');
    in_map := coalesce(f[1], ''); in_key := coalesce(f[2], ''); in_writer := coalesce(f[4], '');
    in_value := decode(substr(f[5], 2), 'base64');
    in_ttl := f[6]; if_stamp := f[7]; imported := f[8];
    IF if_stamp > 0 THEN
      UPDATE "hearsay".rows r SET stamp = coalesce(imported, greatest(now_us, r.stamp + 1)),
        writer = in_writer, value = in_value, xid = pg_current_xact_id(),
        expires_at = CASE WHEN in_value IS NULL THEN now_ms ELSE now_ms + in_ttl END
      WHERE r.cluster = in_cluster AND r.map = in_map AND r.key = in_key AND r.stamp = if_stamp AND (imported IS NULL OR imported > r.stamp)
      RETURNING concat(r.stamp, chr(9), r.expires_at) INTO answer;
    ELSE
      INSERT INTO "hearsay".rows AS r (cluster, map, key, long_key, stamp, writer, value, expires_at)
      VALUES (in_cluster, in_map, in_key, f[3], coalesce(imported, now_us), in_writer, in_value,
        CASE WHEN in_value IS NULL THEN now_ms ELSE now_ms + in_ttl END)
      ON CONFLICT (cluster, map, key) DO UPDATE SET stamp = greatest(excluded.stamp, r.stamp + 1),
        writer = excluded.writer, value = excluded.value, expires_at = excluded.expires_at, xid = excluded.xid
      WHERE if_stamp IS NULL AND (imported IS NULL OR imported > r.stamp)
      RETURNING concat(r.stamp, chr(9), r.expires_at) INTO answer;
    END IF;
    IF NOT FOUND THEN
      answer := coalesce((SELECT concat(r.map, chr(9), coalesce(r.long_key, r.key), chr(9), r.stamp, chr(9), r.writer,
      chr(9), r.expires_at, chr(9), '=' || encode(r.value, 'base64')) FROM "hearsay".rows r WHERE r.cluster = in_cluster AND r.map = in_map AND r.key = in_key), '');
    END IF;
    answers := answers || answer;
  END LOOP;
  RETURN array_to_string(answers, chr(30));
END $$;
CREATE TABLE hearsay.arbiter (
    cluster text NOT NULL,
    name text NOT NULL,
    version text NOT NULL,
    value text NOT NULL
);
CREATE TABLE hearsay.migrations (
    version integer NOT NULL,
    applied timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE hearsay.nodes (
    cluster text NOT NULL,
    address text NOT NULL,
    name text NOT NULL,
    expires timestamp with time zone NOT NULL
);
CREATE TABLE hearsay.rows (
    cluster text NOT NULL COLLATE pg_catalog."C",
    map text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    long_key text,
    stamp bigint NOT NULL,
    writer text NOT NULL,
    value bytea,
    expires_at bigint,
    xid xid8 DEFAULT pg_current_xact_id() NOT NULL
);
CREATE TABLE hearsay.ticks (
    cluster text NOT NULL COLLATE pg_catalog."C",
    ring text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    claimant text NOT NULL,
    expires_at bigint NOT NULL
);
CREATE VIEW public.hearsay_arbiter AS
 SELECT arbiter.cluster,
    arbiter.name,
    arbiter.version,
    arbiter.value
   FROM hearsay.arbiter;
CREATE VIEW public.hearsay_nodes AS
 SELECT nodes.cluster,
    nodes.address,
    nodes.name,
    nodes.expires
   FROM hearsay.nodes;
INSERT INTO hearsay.arbiter (cluster, name, version, value) VALUES ('', 'job', '3eaf7b2a-ee2e-410d-9d91-61eb909afb8f@9a26fb1d167b9cbc', '1');
INSERT INTO hearsay.migrations (version, applied) VALUES (1, '2026-12-29 04:13:51.707529+00');
INSERT INTO hearsay.migrations (version, applied) VALUES (2, '2026-12-29 16:56:05.652649+00');
INSERT INTO hearsay.rows (cluster, map, key, long_key, stamp, writer, value, expires_at, xid) VALUES ('na%00efve %9375', 'm', '%#9048f3bf232fc886ad41547eb3d3d8c177a3d58ba8bec3d8740a8f0f7c7686c6', 'long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long long ', 3, 'w', '\x', NULL, '725');
INSERT INTO hearsay.rows (cluster, map, key, long_key, stamp, writer, value, expires_at, xid) VALUES ('na%00efve %9375', 'm', 'a%0000%d800', NULL, 1, 'w', '\x00ff', NULL, '725');
INSERT INTO hearsay.rows (cluster, map, key, long_key, stamp, writer, value, expires_at, xid) VALUES ('na%00efve %9375', 'm', 'deleted', NULL, 2, 'w', NULL, 1798517631748, '725');
INSERT INTO hearsay.ticks (cluster, ring, key, claimant, expires_at) VALUES ('na%00efve %9375', 'cron', 'noon', 'old', 101798517631760);
ALTER TABLE ONLY hearsay.arbiter
    ADD CONSTRAINT arbiter_pkey PRIMARY KEY (cluster, name);
ALTER TABLE ONLY hearsay.migrations
    ADD CONSTRAINT migrations_pkey PRIMARY KEY (version);
ALTER TABLE ONLY hearsay.nodes
    ADD CONSTRAINT nodes_pkey PRIMARY KEY (cluster, address);
ALTER TABLE ONLY hearsay.rows
    ADD CONSTRAINT rows_pkey PRIMARY KEY (cluster, map, key);
ALTER TABLE ONLY hearsay.ticks
    ADD CONSTRAINT ticks_pkey PRIMARY KEY (cluster, ring, key);
CREATE INDEX rows_by_expiry ON hearsay.rows USING btree (((cluster || ''::text)), expires_at) WHERE (expires_at IS NOT NULL);
CREATE INDEX rows_by_xid ON hearsay.rows USING btree (((cluster || ''::text)), xid);
CREATE INDEX ticks_by_expiry ON hearsay.ticks USING btree (expires_at);
CREATE TRIGGER adopt_row BEFORE INSERT ON hearsay.rows FOR EACH ROW WHEN (((new.xid <> pg_current_xact_id()) AND (new.cluster <> '%'::text))) EXECUTE FUNCTION hearsay.adopt_row();
