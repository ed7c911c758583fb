/**
 * Asks the server which rows of a failed statement it rejects. An error does not name its row, and
 * a search from the client needs more round trips than a lease lasts.
 * @see docs/internals/postgres.md#combined-leases
 * @module
 */
import { driverError } from "./postgres-errors.ts";

const REPORT = "hearsay has tested each row, and these fail:";
const REPORTED = new RegExp(`${REPORT} \\{([\\d,]*)\\}`, "u");

/**
 * Returns a block that runs `statement` for each call separately. The block always ends with an
 * error, which rolls everything back and is the only way for a block to return a result.
 * @param calls the parameter of `statement`, which is a JSON array
 */
export function rowTestOf(statement: string, calls: string): string {
  const block =
    "DECLARE one record; rejected bigint[] = ARRAY[]::bigint[]; BEGIN SET CONSTRAINTS ALL IMMEDIATE; " +
    `FOR one IN SELECT * FROM json_array_elements(${literalOf(calls)}::json) WITH ORDINALITY AS calls (c, n) LOOP ` +
    `BEGIN EXECUTE ${literalOf(statement)} USING json_build_array(one.c)::text; ` +
    "EXCEPTION WHEN lock_not_available OR transaction_rollback THEN NULL; " +
    "WHEN OTHERS THEN rejected = rejected || (one.n - 1); END; " +
    `END LOOP; RAISE '${REPORT} %', rejected; END`;
  return `DO '${block.replaceAll("'", "''")}'`;
}

/** Returns the indexes of the rejected calls, or none if the block has failed for another reason. */
export function rejectedIndexesIn(error: unknown): number[] {
  const [, list] = REPORTED.exec(driverError(error).message) ?? [];
  return list ? list.split(",").map(Number) : [];
}

/** A block takes no parameters. Hexadecimal digits need no quoting, in SQL or in any driver. */
function literalOf(text: string): string {
  return `convert_from(decode('${Buffer.from(text).toString("hex")}', 'hex'), 'UTF8')`;
}
