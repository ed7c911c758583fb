/**
 * Checks the option `database`.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { Database } from "../../../core/kernel/index.ts";

export const EXPECTED_DATABASE = "a database, such as postgres(pool) of hearsay/postgres";

/** @throws HearsayError `ERR_OPTION` */
export function checkDatabase(option: string, given: unknown): Database {
  const { name, connect } = (given ?? {}) as Partial<Database>;
  if (typeof name === "string" && typeof connect === "function") return given as Database;
  // The error names only the type, because a pool or a connection string contains a password.
  const [expected, received] = [EXPECTED_DATABASE, typeof given];
  const message = `${option}: expected ${expected}, got a value of the type ${received}`;
  throw new HearsayError("ERR_OPTION", message, { option, expected, received });
}
