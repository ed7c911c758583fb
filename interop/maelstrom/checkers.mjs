// @ts-check
/**
 * Judges the history of a test by the rules of Maelstrom's checkers.
 * @module
 */

/**
 * @typedef {object} Operation
 * @property {"add" | "read"} type
 * @property {any} value What was added, or what was read.
 * @property {boolean} isOk Else it may or may not have had an effect.
 * @property {boolean} isFinal
 * @property {number} sentAt
 * @property {number} answeredAt
 */

/**
 * @typedef {object} Verdict
 * @property {string[]} problems
 * @property {number[]} latenciesMs For each element, the time from its confirmation to the last read that lacked it.
 */

/**
 * Each final read has every confirmed element, and no read has one that was never added. The latencies are the "stable latencies" of
 * Jepsen's checker `set-full`.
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
 * Each final read is the sum of all confirmed additions, and of any of the others.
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
