/**
 * The options of `postgresArbiter`.
 * @module
 */
import { optionError } from "../../kernel/index.ts";
import { checkServiceOptions } from "./service-options.ts";

/** Options of `postgresArbiter`. They must be the same on every node. */
export interface PostgresArbiterOptions {
  /** Keeps several clusters apart in one table; up to 128 characters. @default "" */
  readonly cluster?: string | undefined;
  /** The name of the table, up to 63 bytes. It is quoted: capitals count, and a dot is a part of the name. @default "hearsay_arbiter" */
  readonly table?: string | undefined;
  /** The schema of the table, which must exist. @default by the connection's `search_path` */
  readonly schema?: string | undefined;
}

export interface PostgresTarget {
  readonly cluster: string;
  /** Quoted, and with its schema if one was given. */
  readonly table: string;
}

/** PostgreSQL cuts longer identifiers, so two names could mean one table. */
const IDENTIFIER_BYTES = 63;

/** @throws HearsayError `ERR_OPTION` */
export function resolvePostgresOptions(options: PostgresArbiterOptions): PostgresTarget {
  checkServiceOptions(options, { cluster: true, table: true, schema: true });
  const { cluster = "", table = "hearsay_arbiter", schema } = options;
  const prefix = schema === undefined ? "" : `${quoteIdentifier("schema", schema)}.`;
  return { cluster, table: prefix + quoteIdentifier("table", table) };
}

/** An identifier cannot be a parameter. Between double quotes, only the double quote has a meaning. */
function quoteIdentifier(option: string, name: unknown): string {
  const isValid =
    typeof name === "string" &&
    /^[^\p{Control}\p{Surrogate}]+$/u.test(name) &&
    Buffer.byteLength(name) <= IDENTIFIER_BYTES;
  if (!isValid) {
    const rule = `a name of 1..${IDENTIFIER_BYTES} bytes without control characters or lone surrogates`;
    throw optionError(option, rule, name);
  }
  return `"${name.replaceAll('"', '""')}"`;
}
