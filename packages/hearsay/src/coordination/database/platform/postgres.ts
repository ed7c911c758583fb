/**
 * PostgreSQL as the database of a cluster.
 * @module
 */
import { HearsayError, withChangedKeys } from "../../../core/kernel/index.ts";
import type { AbortOptions, Database, DatabaseServices } from "../../../core/kernel/index.ts";
import { arbiterIn } from "./postgres-arbiter.ts";
import { discoveryIn } from "./postgres-discovery.ts";
import { PostgresDatabase } from "./postgres-database.ts";
import type { PostgresQuery } from "./postgres-database.ts";
import { protectViews } from "./postgres-default-tables.ts";
import { quotedName } from "./connection-options.ts";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";
import { lacksRows } from "./postgres-functions.ts";
import { leasesElsewhere } from "./postgres-leases.ts";
import { openViews } from "./postgres-open-views.ts";
import { POSTGRES_OPTIONS } from "./postgres-options.ts";
import type { PostgresOptions } from "./postgres-options.ts";
import { recordsIn } from "./postgres-records.ts";
import { rowsIn } from "./postgres-rows.ts";
import { migrationStatement } from "./postgres-schema.ts";

/**
 * Uses PostgreSQL 13 or later as the source of truth for discovery, jobs, locks, ticks and durable
 * maps. The tables are created on first use. No connection is held between calls.
 *
 * @example
 * ```ts
 * const node = createNode({ database: postgres(new pg.Pool()) });
 * ```
 * @param pool a `pg` pool, the `sql` object of postgres.js with `max_pipeline: 1`, or a function
 *   that runs a statement; docs/postgres.md shows that function for other drivers
 * @throws HearsayError `ERR_OPTION`
 */
export function postgres(
  pool: PostgresQuery | { readonly query: PostgresQuery } | { readonly unsafe: PostgresQuery },
  options: PostgresOptions = {},
): Database {
  const settings = POSTGRES_OPTIONS.resolve(options);
  const schema = quotedName(settings.schema);
  const grant = "the SQL of postgresSchema({ role }) from hearsay/postgres";
  const database = new PostgresDatabase(pool, {
    name: `the schema ${schema}`,
    create: migrationStatement(schema, false),
    repair: {
      exists: `SELECT 1 AS found WHERE NOT ${lacksRows(schema)}`,
      statement: migrationStatement(schema, true),
    },
    protect: protectViews("arbiter", "nodes"),
    grant,
    setUp: grant,
  });
  const givenArbiter = settings.arbiter && arbiterIn(pool, settings.arbiter);
  const findMistake = async (abort: AbortOptions): Promise<Error | undefined> =>
    (givenArbiter ? undefined : await leasesElsewhere(database, settings.schema, abort)) ??
    openViews(database, abort);
  return {
    name: "PostgreSQL",
    connect(cluster = ""): DatabaseServices {
      const discovery = discoveryIn(database, '"hearsay_nodes"');
      const arbiter = givenArbiter ?? recordsIn(database, cluster);
      const { rows, claimTick } = rowsIn(database, schema, cluster);
      return {
        discovery: {
          ...discovery,
          find: (query) => writing(discovery.find({ ...query, cluster })),
          peek: (query) => reading(discovery.peek({ ...query, cluster })),
          withdraw: (query) => writing(discovery.withdraw({ ...query, cluster })),
        },
        arbiter: {
          read: (...args) => reading(arbiter.read(...args)),
          swap: (...args) => writing(arbiter.swap(...args)),
        },
        rows: withChangedKeys({
          write: (...args) => writing(rows.write(...args)),
          read: (...args) => reading(rows.read(...args)),
          load: (...args) => reading(rows.load(...args)),
          changes: (...args) => reading(rows.changes(...args)),
          changedKeys: (...args) => reading(rows.changedKeys(...args)),
          cleanUp: (...args) => writing(rows.cleanUp(...args)),
        }),
        schema: settings.schema,
        findMistake: (abort) => reading(findMistake(abort)),
        claimTick: (...args) => writing(claimTick(...args)),
      };
    },
  };
}

function reading<T>(call: Promise<T>): Promise<T> {
  return call.catch(failRead);
}

function writing<T>(call: Promise<T>): Promise<T> {
  return call.catch(failWrite);
}

const failRead = (error: unknown): never => fail(error, false);
const failWrite = (error: unknown): never => fail(error, true);

/**
 * Any error other than a `ServiceFailure` is the abort reason of the caller's signal, and is
 * rethrown unchanged.
 */
function fail(error: unknown, isWrite: boolean): never {
  if (!(error instanceof ServiceFailure)) throw error;
  const failure = new HearsayError("ERR_DATABASE", `PostgreSQL: ${error.message}`, error);
  throw Object.assign(failure, { mayHaveRun: isWrite && error.mayHaveRun });
}
