/**
 * A discovery registry in a PostgreSQL table. Each node has one row, which expires by the server's
 * clock.
 * @module
 */
import { optionTable } from "../../../core/kernel/index.ts";
import type { Discovery, DiscoveryQuery, OptionTable } from "../../../core/kernel/index.ts";
import { escapeText, unescapeText } from "../../../runtime/platform/services/escaping.ts";
import { PostgresDatabase } from "./postgres-database.ts";
import type { PostgresQuery } from "./postgres-database.ts";
import { standaloneObjects } from "./postgres-default-tables.ts";
import { identifier, quotedTable } from "./connection-options.ts";
import type { PostgresTable } from "./connection-options.ts";

/** Options of `postgresDiscovery`. Use the same options on every node. */
export interface PostgresDiscoveryOptions {
  /**
   * The name of the table, up to 63 bytes. The name is quoted, so it is case-sensitive and a dot is
   * part of the name.
   * @default "hearsay_nodes"
   */
  readonly table?: string | undefined;
  /**
   * The schema of the table. The schema must exist.
   * @default chosen by the connection's `search_path`
   */
  readonly schema?: string | undefined;
}

export const POSTGRES_DISCOVERY_OPTIONS: OptionTable<PostgresTable> = optionTable<PostgresTable>(
  {
    table: identifier("hearsay_nodes"),
    schema: identifier(undefined),
  },
  { needsObject: true },
);

export const NODE_COLUMNS =
  "(cluster text, address text, name text NOT NULL, expires timestamptz NOT NULL, PRIMARY KEY (cluster, address))";

interface Registry extends Discovery {
  find(query: DiscoveryQuery): Promise<string[]>;
  peek(query: DiscoveryQuery): Promise<string[]>;
  withdraw(query: DiscoveryQuery): Promise<void>;
}

/**
 * Discovers instances through a PostgreSQL table, which is created if it is missing. Nodes with
 * different `cluster` names can share the table.
 *
 * @example
 * ```ts
 * const node = createNode({ discovery: postgresDiscovery(new pg.Pool()) });
 * ```
 * @param database a `pg` pool, a client that runs no transactions, or a function that runs a
 * statement
 * @throws HearsayError `ERR_OPTION`
 */
export function postgresDiscovery(
  database: PostgresQuery | { readonly query: PostgresQuery } | { readonly unsafe: PostgresQuery },
  options: PostgresDiscoveryOptions = {},
): Discovery {
  const given = { ...options, table: options.table ?? undefined };
  const table = quotedTable(POSTGRES_DISCOVERY_OPTIONS.resolve(given));
  return discoveryIn(
    new PostgresDatabase(database, standaloneObjects(table, "nodes", NODE_COLUMNS)),
    table,
  );
}

/** @param table the quoted name of the table */
export function discoveryIn(postgres: PostgresDatabase, table: string): Registry {
  const sql = statementsOf(table);
  const keyOf = ({ cluster = "", address, name }: DiscoveryQuery): string[] =>
    [cluster, address, name].map(escapeText);
  const addressOf = ({ address }: Record<string, unknown>): string => unescapeText(String(address));
  let hasAnswered = false;
  return {
    name: `the table ${table}`,
    isRegistry: true,
    listsAll: true,
    async find(query) {
      const key = keyOf(query);
      // An outage lets the rows of running nodes expire. A node that has just started, or has just
      // reached the database again, must find those nodes, so only a repeated lookup trusts expiry.
      const list = hasAnswered ? sql.sweepAndList : sql.list;
      hasAnswered = false;
      // Use two statements, because the list must be read after this node's row is committed.
      await postgres.rows("discovery", sql.register, [...key, `${query.ttlMs}`], query);
      const rows = await postgres.rows("discovery", list, key.slice(0, 1), query);
      hasAnswered = true;
      return rows.map(addressOf);
    },
    async peek(query) {
      return (await postgres.rows("discovery", sql.listLive, keyOf(query).slice(0, 1), query)).map(
        addressOf,
      );
    },
    withdraw: async (query) =>
      void (await postgres.rows("discovery", sql.withdraw, keyOf(query), query)),
  };
}

function statementsOf(
  table: string,
): Record<"register" | "list" | "listLive" | "sweepAndList" | "withdraw", string> {
  const list = `SELECT address FROM ${table} WHERE cluster = $1`;
  const listLive = `${list} AND expires >= now()`;
  return {
    register:
      `INSERT INTO ${table} (cluster, address, name, expires) ` +
      "VALUES ($1, $2, $3, now() + $4::text::int * interval '1 millisecond') " +
      "ON CONFLICT (cluster, address) DO UPDATE SET name = excluded.name, expires = excluded.expires",
    list,
    listLive,
    // Nodes that delete expired rows concurrently skip each other's locked rows, so they cannot
    // deadlock.
    sweepAndList:
      `WITH swept AS (DELETE FROM ${table} WHERE (cluster, address) IN (SELECT cluster, address ` +
      `FROM ${table} WHERE cluster = $1 AND expires < now() FOR UPDATE SKIP LOCKED)) ` +
      listLive,
    withdraw: `DELETE FROM ${table} WHERE cluster = $1 AND address = $2 AND name = $3`,
  };
}
