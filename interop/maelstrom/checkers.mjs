// @ts-check
/**
 * Checks the history of a test by the rules of Maelstrom's checkers.
 * @module
 */
import { ERROR_CODES, isDefinite } from "./protocol.mjs";

/**
 * @typedef {object} Operation
 * @property {"add" | "read" | "write" | "cas"} type
 * @property {any} value The value that was added, written or read.
 * @property {unknown} [key]
 * @property {unknown} [from] The value that a `cas` expects.
 * @property {boolean} isOk Whether the node returned a result. A missing key and a failed
 * comparison count as results.
 * @property {number} [code] The error code, if the reply was an error.
 * @property {boolean} isFinal
 * @property {number} sentAt
 * @property {number} answeredAt
 */

/**
 * @typedef {object} Verdict
 * @property {string[]} problems
 * @property {number[]} latenciesMs For each element, the time from the acknowledgement of its
 * addition to the last read that lacked the element.
 */

/**
 * Checks that each final read contains every acknowledged element, and that no read contains an
 * element that was never added. The latencies are the "stable latencies" of Jepsen's `set-full`
 * checker.
 * @type {(history: readonly Operation[]) => Verdict}
 */
export function checkSet(history) {
  const adds = history.filter(({ type }) => type === "add");
  const reads = history
    .filter(({ type, isOk }) => type === "read" && isOk)
    .map(({ value, isFinal, sentAt }) => ({ value, isFinal, sentAt, elements: new Set(value) }));
  const added = new Set(adds.map(({ value }) => value));
  const problems = [...new Set(reads.flatMap(({ value }) => value))]
    .filter((element) => !added.has(element))
    .map((element) => `${element} was read, and never added`);
  const latenciesMs = [];
  for (const { value, answeredAt } of adds.filter(({ isOk }) => isOk)) {
    const lacking = reads.filter(({ elements }) => !elements.has(value));
    if (lacking.some(({ isFinal }) => isFinal)) problems.push(`${value} is lost`);
    else latenciesMs.push(Math.max(0, ...lacking.map(({ sentAt }) => sentAt - answeredAt)));
  }
  return { problems, latenciesMs };
}

/**
 * Checks that each final read is the sum of all acknowledged additions and of any subset of the
 * unacknowledged additions.
 * @type {(history: readonly Operation[]) => Verdict}
 */
export function checkCounter(history) {
  let sums = new Set([0]);
  for (const { type, value, isOk } of history) {
    if (type !== "add") continue;
    sums = new Set([...(isOk ? [] : sums), ...Array.from(sums, (sum) => sum + value)]);
  }
  const problems = history
    .filter(({ isFinal, isOk, value }) => isFinal && isOk && !sums.has(value))
    .map(({ value }) => `a final read is ${value}, and not ${[...sums].join(" or ")}`);
  return { problems, latenciesMs: [] };
}

/**
 * Checks that each key is a linearizable register. Unlike Maelstrom, this also checks a `cas` that
 * failed, by treating its comparison as a read.
 * @type {(history: readonly Operation[]) => Verdict}
 */
export function checkRegisters(history) {
  const relevant = history
    .filter(({ type, isOk, code = 0 }) => isOk || (type !== "read" && !isDefinite(code)))
    .toSorted((a, b) => a.sentAt - b.sentAt);
  const problems = [...new Set(relevant.map(({ key }) => key))]
    .filter((key) => !hasLegalOrder(relevant.filter((operation) => operation.key === key)))
    .map((key) => `key ${key} is not linearizable`);
  return { problems, latenciesMs: [] };
}

/**
 * Searches for a linearization with the algorithm of Wing and Gong, and memoizes the states that
 * have failed. An operation without a result may take effect at any later time, or never.
 * @type {(operations: readonly Operation[]) => boolean}
 */
function hasLegalOrder(operations) {
  const failed = new Set();
  /** @type {(register: unknown, open: readonly Operation[]) => boolean} */
  const search = (register, open) => {
    const dueAt = Math.min(...open.filter(({ isOk }) => isOk).map(({ answeredAt }) => answeredAt));
    if (dueAt === Infinity) return true;
    const state = `${register} ${open.map((one) => operations.indexOf(one)).join()}`;
    if (failed.has(state)) return false;
    failed.add(state);
    const candidates = open.filter((one) => one.sentAt <= dueAt && isPossible(one, register));
    /** @type {(next: Operation) => boolean} */
    const take = (next) => {
      const rest = open.filter((one) => one !== next);
      return search(writes(next) ? next.value : register, rest);
    };
    // An operation that changes nothing can always go first.
    const read = candidates.find((one) => !writes(one));
    if (read !== undefined) return take(read);
    // An operation without a result is only worth trying if another operation then sees the value
    // that it writes.
    return candidates.some((next) => {
      const isSeen = () =>
        open.some((one) => !isPossible(one, register) && isPossible(one, next.value));
      return (next.isOk || isSeen()) && take(next);
    });
  };
  return search(undefined, operations);
}

/** @type {(operation: Operation) => boolean} */
function writes({ type, isOk, code }) {
  return type !== "read" && (!isOk || code === undefined);
}

/** @type {(operation: Operation, register: unknown) => boolean} */
function isPossible({ type, value, from, code }, register) {
  if (code === ERROR_CODES.keyDoesNotExist) return register === undefined;
  if (code === ERROR_CODES.preconditionFailed) return register !== undefined && register !== from;
  return type === "write" || register === (type === "read" ? value : from);
}
