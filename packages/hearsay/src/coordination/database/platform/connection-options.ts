/**
 * The options of `postgresArbiter`.
 * @module
 */
import { option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionRow, OptionTable } from "../../../core/kernel/index.ts";
import { CLUSTER_OPTION } from "../../../runtime/platform/services/service-options.ts";

/** Options of `postgresArbiter`. Use the same options on every node. */
export interface PostgresArbiterOptions {
  /** A name of up to 128 characters that separates clusters in one table. @default "" */
  readonly cluster?: string | undefined;
  /**
   * The name of the table, up to 63 bytes. The name is quoted, so it is case-sensitive and a dot is
   * part of the name.
   * @default "hearsay_arbiter"
   */
  readonly table?: string | undefined;
  /**
   * The schema of the table. The schema must exist.
   * @default chosen by the connection's `search_path`
   */
  readonly schema?: string | undefined;
}

export interface PostgresTable {
  readonly table: string;
  readonly schema: string | undefined;
}

type Settings = PostgresTable & { readonly cluster: string };

/**
 * PostgreSQL truncates longer identifiers, so two different names could refer to the same table.
 */
const IDENTIFIER_BYTES = 63;

export const POSTGRES_ARBITER_OPTIONS: OptionTable<Settings> = optionTable<Settings>(
  {
    cluster: CLUSTER_OPTION,
    table: identifier("hearsay_arbiter"),
    schema: identifier(undefined),
  },
  { needsObject: true },
);

export function identifier<T extends string | undefined>(byDefault: T): OptionRow<T> {
  const expected = `a name of 1..${IDENTIFIER_BYTES} bytes without control characters or lone surrogates`;
  const accepts = (name: unknown): boolean =>
    typeof name === "string" &&
    /^[^\p{Control}\p{Surrogate}]+$/u.test(name) &&
    Buffer.byteLength(name) <= IDENTIFIER_BYTES;
  return option.rule(expected, accepts, byDefault);
}

export function quotedTable({ schema, table }: PostgresTable): string {
  return (schema === undefined ? [table] : [schema, table]).map(quotedName).join(".");
}

/**
 * Quotes an identifier, because an identifier cannot be a parameter. Between double quotes, only
 * the double quote needs escaping.
 */
export function quotedName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
