/**
 * The arbiter of `postgres(pool)`. `postgresArbiter(pool)` ignores the node's cluster name and
 * stores each record in one default row. A cluster that switches to `postgres(pool)` in a rolling
 * update must keep using that row, but two clusters must not share it. So the first cluster that
 * writes the default row adds its mark to the row's version, and other clusters use rows of their
 * own.
 * @see docs/internals/postgres.md#design-of-the-schema
 * @module
 */
import crypto from "node:crypto";
import type { AbortOptions, Arbiter, ArbiterRecord } from "../../../core/kernel/index.ts";
import { postgresStatements } from "./arbiter-statements.ts";
import { combinedStatements } from "./combined-statements.ts";
import { escapeText, unescapeText } from "../../../runtime/platform/services/escaping.ts";
import { DURABLE_COMMIT, IS_READ_ONLY } from "./postgres-database.ts";
import type { PostgresDatabase } from "./postgres-database.ts";
import { resultError } from "./postgres-errors.ts";

const TABLE = '"hearsay_arbiter"';

const READ =
  `SELECT (${IS_READ_ONLY})::text AS standby, cluster, version, value FROM (SELECT) AS always ` +
  `LEFT JOIN ${TABLE} ON cluster IN ('', $1) AND name = $2`;

const UPDATE =
  `UPDATE ${TABLE} SET version = $3, value = $4 WHERE cluster IN ('', $1) AND name = $2 ` +
  `AND version = $5 RETURNING ${DURABLE_COMMIT} AS durability`;

interface Found {
  readonly record: ArbiterRecord | undefined;
  readonly isDefaultTaken: boolean;
}

export function recordsIn(postgres: PostgresDatabase, cluster: string): Arbiter {
  // `%` stands for the empty cluster name. It cannot collide, because no name is escaped to a lone
  // `%`.
  const own = cluster === "" ? "%" : escapeText(cluster);
  const mark = `@${crypto.createHash("sha256").update(own).digest("hex").slice(0, 16)}`;
  const single = { ...postgresStatements(TABLE), read: READ, update: UPDATE };
  const { read, insert, update } = combinedStatements(postgres, TABLE, single, true);

  const find = async (name: string, options: AbortOptions): Promise<Found> => {
    const rows = await read([own, escapeText(name)], options);
    if (rows.length === 0) throw resultError("no row, although this statement always has one");
    const shared = rows.find((row) => row["cluster"] === "");
    const sharedVersion = String(shared?.["version"]);
    const isForeign = sharedVersion.includes("@") && !sharedVersion.endsWith(mark);
    const row = rows.find((each) => each["cluster"] === own) ?? (isForeign ? undefined : shared);
    const record = row && {
      version: unescapeText(String(row["version"])),
      value: unescapeText(String(row["value"])),
    };
    return { record, isDefaultTaken: shared !== undefined };
  };

  return {
    read: async (name, options = {}) => (await find(name, options)).record,

    async swap(name, version, value, options = {}) {
      const next = crypto.randomUUID() + mark;
      const values = [name, next, value, ...(version === undefined ? [] : [version])];
      const store = async (run: typeof insert, row: string): Promise<string | undefined> => {
        const rows = await run([row, ...values.map(escapeText)], options);
        return rows.length === 0 ? undefined : next;
      };
      if (version !== undefined) return store(update, own);
      let found = await find(name, options);
      if (found.record === undefined && !found.isDefaultTaken) {
        if ((await store(insert, "")) !== undefined) return next;
        // Another node inserted the row first. Read the row again, because that node may belong to
        // another cluster.
        found = await find(name, options);
      }
      return found.record === undefined && found.isDefaultTaken ? store(insert, own) : undefined;
    },
  };
}
