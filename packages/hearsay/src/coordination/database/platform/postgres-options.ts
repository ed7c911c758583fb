/**
 * The options of `postgres` and `postgresSchema`.
 * @module
 */
import { option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionRow, OptionTable } from "../../../core/kernel/index.ts";
import { identifier } from "./connection-options.ts";
import type { PostgresArbiterOptions } from "./connection-options.ts";

/** Options of `postgres`. Use the same options on every node. */
export interface PostgresOptions {
  /**
   * The schema of hearsay's tables: up to 63 ASCII letters, digits, `_` and `-`.
   * @default "hearsay"
   */
  readonly schema?: string | undefined;
  /**
   * If the cluster previously used `postgresArbiter` with options, pass the same options here to
   * keep its records.
   * @default the records of `postgresArbiter(pool)`
   */
  readonly arbiter?: PostgresArbiterOptions | undefined;
}

/** Options of `postgresSchema`. */
export interface PostgresSchemaOptions {
  /** The `schema` option that you pass to `postgres`. @default "hearsay" */
  readonly schema?: string | undefined;
  /**
   * The database role of your application, which is granted the privileges that hearsay needs.
   * @default no grants
   */
  readonly role?: string | undefined;
}

interface Settings {
  readonly schema: string;
  readonly arbiter: PostgresArbiterOptions | undefined;
}

interface SchemaSettings {
  readonly schema: string;
  readonly role: string | undefined;
}

/**
 * The name is restricted because it appears inside SQL function bodies, where quotes and
 * placeholders would be interpreted.
 */
const SCHEMA: OptionRow<string> = option.rule(
  "a name of 1..63 ASCII letters, digits, _ and -",
  (name) => typeof name === "string" && /^[\w-]{1,63}$/u.test(name),
  "hearsay",
);

export const POSTGRES_OPTIONS: OptionTable<Settings> = optionTable<Settings>(
  {
    schema: SCHEMA,
    arbiter: option.rule<PostgresArbiterOptions | undefined>(
      "the options of postgresArbiter",
      (value) => typeof value === "object" && value !== null,
      undefined,
    ),
  },
  { needsObject: true },
);

export const POSTGRES_SCHEMA_OPTIONS: OptionTable<SchemaSettings> = optionTable<SchemaSettings>(
  { schema: SCHEMA, role: identifier(undefined) },
  { needsObject: true },
);
