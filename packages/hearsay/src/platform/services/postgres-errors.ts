/**
 * PostgreSQL's errors, as messages with a remedy.
 * @module
 */
import { describeThrown } from "../../core/kernel/index.ts";
import { ServiceFailure } from "./service-failure.ts";

/** From the appendix "PostgreSQL Error Codes" of the manual. */
export const SQLSTATE = {
  readOnlyTransaction: "25006",
  inFailedTransaction: "25P02",
  serializationFailure: "40001",
  insufficientPrivilege: "42501",
  undefinedColumn: "42703",
  undefinedTable: "42P01",
} as const;

const USE_THE_PRIMARY = "connect to the primary server, with transactions that may write";

export function statementError(cause: unknown, table: string): ServiceFailure {
  return new ServiceFailure({
    expected: `an answer from the table ${table}`,
    received: describeCause(cause),
    cure: cureOf(describeThrown(cause).code, table),
    cause,
  });
}

export function creationError(cause: unknown, table: string, create: string): ServiceFailure {
  return new ServiceFailure({
    expected: `the table ${table}, or the right to create it`,
    received: describeCause(cause),
    cure: `check the schema, and let an administrator run: ${create}; ${grantOn(table)}`,
    cause,
  });
}

export function standbyError(): ServiceFailure {
  return new ServiceFailure({
    expected: "the primary server",
    received: "a standby, whose records may be old",
    cure: USE_THE_PRIMARY,
  });
}

export function resultError(received: string): ServiceFailure {
  return new ServiceFailure({
    expected: "the rows of the statement as objects",
    received,
    cure: "let the query function return { rows } or an array of rows",
  });
}

function cureOf(code: unknown, table: string): string {
  switch (code) {
    case SQLSTATE.insufficientPrivilege:
      return `give the role USAGE on the schema, and run: ${grantOn(table)}`;
    case SQLSTATE.readOnlyTransaction:
      return USE_THE_PRIMARY;
    case SQLSTATE.inFailedTransaction:
      return "give hearsay a pool, or a client that runs no transactions";
    case SQLSTATE.undefinedColumn:
      return "this table has other columns; choose another with the option table";
    default:
      return "check that the database runs, and that the pool can connect to it";
  }
}

function grantOn(table: string): string {
  return `GRANT SELECT, INSERT, UPDATE, DELETE ON ${table} TO <your role>`;
}

function describeCause(cause: unknown): string {
  const { message, code } = describeThrown(cause);
  return code === undefined ? `"${message}"` : `"${message}" (${code})`;
}
