// @ts-check
/**
 * Maelstrom's `lin-kv` workload: a linearizable key-value store built on a map's `update` and
 * `latest`.
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-lin-kv
 * @module
 */
import { isDeepStrictEqual } from "node:util";
import { HearsayError, RequestError } from "hearsay";
import { ERROR_CODES, failure } from "./protocol.mjs";

/** @typedef {import("./protocol.mjs").Body} Body */

/**
 * Maelstrom's clients wait at least 1 s. A definite failure is only useful if it arrives before
 * they give up.
 */
const OPTIONS = { timeoutMs: 900 };

const NO_KEY = failure(ERROR_CODES.keyDoesNotExist, "the key does not exist");

/** @type {import("./workloads.mjs").Workload} */
export function linearizableStore(node, size) {
  const map = node.map("lin-kv", { policy: { quorum: (size >> 1) + 1 } });

  /**
   * Writes `next`, unless `check` returns an error for the value that `next` would replace.
   * @type {(key: unknown, next: unknown, check: (value: unknown) => Body | undefined) =>
   * Promise<Body | undefined>}
   */
  async function swap(key, next, check) {
    let refusal;
    let isProposed = false;
    /** @param {unknown} value */
    const change = (value) => {
      isProposed = true;
      refusal = check(value);
      // The value that failed the check may be stale. Writing it back makes the leader confirm that
      // it is current.
      return refusal === undefined ? next : value;
    };
    try {
      await map.update(JSON.stringify(key), change, OPTIONS);
      return refusal;
    } catch (error) {
      if (!(isProposed && error instanceof RequestError && error.mayHaveRun))
        return unavailable(error);
      const code = error.code === "ERR_TIMEOUT" ? ERROR_CODES.timeout : ERROR_CODES.crash;
      return failure(code, error.message);
    }
  }

  return {
    read: ({ key }) =>
      map
        .latest(JSON.stringify(key), OPTIONS)
        .then((value) => (value === undefined ? NO_KEY : { value }), unavailable),
    write: ({ key, value }) => swap(key, value, () => undefined),
    cas: ({ key, from, to }) => swap(key, to, (value) => mismatch(from, value)),
  };
}

/** @type {(expected: unknown, value: unknown) => Body | undefined} */
function mismatch(expected, value) {
  if (value === undefined) return NO_KEY;
  if (isDeepStrictEqual(value, expected)) return undefined;
  const text = `expected ${JSON.stringify(expected)}, but the value is ${JSON.stringify(value)}`;
  return failure(ERROR_CODES.preconditionFailed, text);
}

/** @type {(error: unknown) => Body} */
function unavailable(error) {
  if (!(error instanceof HearsayError)) throw error;
  return failure(ERROR_CODES.temporarilyUnavailable, error.message);
}
