/**
 * Converts PostgreSQL's errors into messages with a remedy.
 * @module
 */
import { describeThrown } from "../../../core/kernel/index.ts";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";

/**
 * The codes come from the appendix "PostgreSQL Error Codes" of the PostgreSQL manual. hearsay's own
 * functions raise the class `HS`.
 */
export const SQLSTATE = {
  readOnlyTransaction: "25006",
  inFailedTransaction: "25P02",
  unknownStatement: "26000",
  undefinedSchema: "3F000",
  serializationFailure: "40001",
  insufficientPrivilege: "42501",
  undefinedColumn: "42703",
  undefinedFunction: "42883",
  undefinedTable: "42P01",
  duplicateStatement: "42P05",
  lockNotAvailable: "55P03",
  newerSchema: "HS001",
  olderSchema: "HS002",
  lostTables: "HS003",
} as const;

export type PostgresRow = Readonly<Record<string, unknown>>;

/** The database objects, such as tables, that a set of statements needs. */
export interface PostgresObjects {
  /** A description for error messages, such as `the table "nodes"`. */
  readonly name: string;
  /** The statement that creates the objects. */
  readonly create: string;
  /**
   * A statement that runs before `create`, and may create the objects in a safer place. The server
   * may refuse it.
   */
  readonly prepare?: string;
  /**
   * Revokes privileges that other roles should not have. Runs once, after the first successful
   * statement.
   */
  readonly protect?: string;
  /** `statement` replaces `create` once the query `exists` has returned a row. */
  readonly repair?: { readonly exists: string; readonly statement: string };
  /** The SQL that an administrator runs if privileges are missing. */
  readonly grant: string;
  /** The SQL that an administrator runs if the objects are missing. */
  readonly setUp: string;
}

/**
 * These codes mean that the server has rolled the statement back, or that no connection was made.
 * After any other error, the statement may have committed.
 */
const NOT_RUN =
  /^(?:(?:0A|2[2358]|3[DF]|4[24]|5[45]|HS|P0)\w{3}|40001|40P01|53300|57014|57P03|ECONNREFUSED|ENOTFOUND|EAI_AGAIN|P1001)$/u;

/** The SQLSTATE classes of missing privileges, unknown syntax and unsupported features. */
const REFUSED = /^(?:42|0A)/u;

/** The properties in which Drizzle, Sequelize and Prisma keep the driver's error. */
const WRAPPERS = ["cause", "parent", "meta", "driverAdapterError"];
const WRAPPER_DEPTH = 4;

const USE_THE_PRIMARY =
  "connect to the primary server, with transactions that may write. An ORM must not send hearsay's SELECT statements to a read replica: in Sequelize, pass useMaster: true";

/** @param table the quoted name of the table */
export function tableObjects(table: string, columns: string): PostgresObjects {
  const create = `CREATE TABLE IF NOT EXISTS ${table} ${columns}`;
  const grant = `GRANT SELECT, INSERT, UPDATE, DELETE ON ${table} TO <your role>`;
  return { name: `the table ${table}`, create, grant, setUp: `${create}; ${grant}` };
}

/**
 * Returns the innermost error that has a code. An ORM's own message may contain the parameters, so
 * it is used only as a last resort.
 */
export function driverError(error: unknown): { message: string; code: string | undefined } {
  let found = { message: describeThrown(error).message, code: undefined as string | undefined };
  let level = [error];
  for (let depth = 0; depth <= WRAPPER_DEPTH; depth++) {
    const objects = level.filter((each) => typeof each === "object" && each !== null);
    for (const each of objects as Record<string, unknown>[]) {
      const code = codeOf(each);
      const message = each["originalMessage"] ?? each["message"];
      if (typeof code === "string") {
        found = { code, message: typeof message === "string" ? message : found.message };
      } else if (found.code === undefined && typeof message === "string") found.message = message;
    }
    level = objects.flatMap((each) => WRAPPERS.map((key) => Reflect.get(each, key) as unknown));
  }
  return found;
}

/**
 * The error when the pool has provided no connection, so nothing was sent. Its `cause` is the
 * pool's error.
 */
export class NoConnection extends Error {}

export function mayHaveRun(error: unknown): boolean {
  return !(error instanceof NoConnection) && !NOT_RUN.test(driverError(error).code ?? "");
}

export function isRefused(error: unknown): boolean {
  return REFUSED.test(driverError(error).code ?? "");
}

/** Whether a constraint or a trigger has raised the error with this SQLSTATE. */
export function isRowRejection(code: string | undefined): boolean {
  return /^(?:23|P0)/u.test(code ?? "");
}

export function statementError(error: unknown, objects: PostgresObjects): ServiceFailure {
  const cause = error instanceof NoConnection ? error.cause : error;
  if (cause instanceof ServiceFailure) return cause;
  const { code } = driverError(cause);
  return new ServiceFailure({
    expected: `an answer from ${objects.name}`,
    received: describeCause(cause),
    remedy: remedyOf(code, objects),
    cause,
    mayHaveRun: mayHaveRun(error),
  });
}

export function creationError(cause: unknown, objects: PostgresObjects): ServiceFailure {
  return new ServiceFailure({
    expected: `${objects.name}, or the right to create it`,
    received: describeCause(cause),
    remedy: `check the schema, and let an administrator run: ${objects.setUp}`,
    cause,
    mayHaveRun: false,
  });
}

export function standbyError(cause?: unknown): ServiceFailure {
  return new ServiceFailure({
    expected: "the primary server",
    received: cause === undefined ? "a standby, whose records may be old" : describeCause(cause),
    remedy: USE_THE_PRIMARY,
    cause,
    mayHaveRun: false,
  });
}

export function lockedRowError(): ServiceFailure {
  return new ServiceFailure({
    expected: "to write the row of a lease",
    received: "a row that another session has locked",
    remedy: "look in pg_stat_activity for an open transaction, and end it",
    mayHaveRun: false,
  });
}

export function resultError(received: string): ServiceFailure {
  return new ServiceFailure({
    expected: "the rows of the statement as objects",
    received,
    remedy: "let the query function return { rows } or an array of rows",
  });
}

export function rowsOf(result: unknown): PostgresRow[] {
  const rows = Array.isArray(result) ? result : (result as { rows?: unknown } | undefined)?.rows;
  if (!Array.isArray(rows)) throw resultError(`a result of the type ${typeof result} without rows`);
  // Some drivers return [rows, count], which would make each swap look successful.
  if (!rows.every((row) => typeof row === "object" && row !== null && !Array.isArray(row))) {
    throw resultError("rows that are not objects");
  }
  return rows as PostgresRow[];
}

function codeOf({ originalCode, code, errno }: Record<string, unknown>): unknown {
  // Bun's client uses one `code` for all server errors, and puts the SQLSTATE in `errno`.
  return originalCode ?? (code === "ERR_POSTGRES_SERVER_ERROR" ? errno : code);
}

function remedyOf(code: string | undefined, objects: PostgresObjects): string {
  switch (code) {
    case SQLSTATE.insufficientPrivilege:
      return `give the role USAGE on the schema, and run: ${objects.grant}`;
    case SQLSTATE.inFailedTransaction:
      return "give hearsay a pool, or a client that runs no transactions";
    case SQLSTATE.undefinedColumn:
      return "this table has other columns; choose another with the option table or schema";
    case SQLSTATE.lostTables:
      return "finish the restore from your backup. To continue with empty tables, run the SQL of postgresSchema() from hearsay/postgres";
    case SQLSTATE.newerSchema:
      return "a later version of hearsay has migrated the schema; upgrade this node";
    default:
      return "check that the database runs, and that the pool can connect to it";
  }
}

function describeCause(cause: unknown): string {
  const { message, code } = driverError(cause);
  return code === undefined ? `"${message}"` : `"${message}" (${code})`;
}
