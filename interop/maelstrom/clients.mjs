// @ts-check
/**
 * Defines the requests that the clients of each workload send, and the checker for their history.
 * @module
 */
import { checkCounter, checkRegisters, checkSet } from "./checkers.mjs";
import { ERROR_CODES } from "./protocol.mjs";

/** @typedef {import("./checkers.mjs").Operation} Operation */
/** @typedef {import("./protocol.mjs").Body} Body */
/** @typedef {import("hearsay/kernel").Sfc32} Sfc32 */

/**
 * @typedef {object} Client
 * @property {(n: number, rng: Sfc32) => Body} request Returns the nth request of a test.
 * @property {typeof checkSet} check
 * @property {boolean} isAvailable Whether every request must succeed, even during a partition.
 */

/** Each key has a short history, which keeps the search for a linearization fast. */
const REQUESTS_PER_KEY = 30;
/** This is the number in Jepsen's register test. With so few values, many comparisons succeed. */
const REGISTER_VALUES = 5;

/** @satisfies {Record<string, Client>} */
export const CLIENTS = {
  broadcast: adding(checkSet, (message) => ({ type: "broadcast", message })),
  "g-set": adding(checkSet, (element) => ({ type: "add", element })),
  "g-counter": adding(checkCounter, (_, rng) => ({ type: "add", delta: rng.below(5) })),
  "pn-counter": adding(checkCounter, (_, rng) => ({ type: "add", delta: rng.below(10) - 5 })),
  "lin-kv": { request: registerRequest, check: checkRegisters, isAvailable: false },
};

/**
 * Sends a request, and records its outcome.
 * @type {(network: import("./network.mjs").Network, id: string, body: Body, timeoutMs: number) =>
 * Promise<Operation>}
 */
export async function operate(network, id, body, timeoutMs) {
  const sentAt = performance.now();
  const reply = await network.request(id, body, timeoutMs);
  const { code } = reply;
  const isResult = code === ERROR_CODES.keyDoesNotExist || code === ERROR_CODES.preconditionFailed;
  const fields = body.type === "read" ? reply : body;
  const field = ["value", "messages", "message", "element", "delta", "to"].find(
    (one) => one in fields,
  );
  return {
    type: /** @type {Operation["type"]} */ (body.type === "broadcast" ? "add" : body.type),
    key: body["key"],
    from: body["from"],
    value: field && fields[field],
    isOk: isResult || reply.type === `${body.type}_ok`,
    code,
    isFinal: false,
    sentAt,
    answeredAt: performance.now(),
  };
}

/**
 * Creates a client that sends additions and reads with equal probability.
 * @type {(check: Client["check"], add: Client["request"]) => Client}
 */
function adding(check, add) {
  /** @type {Client["request"]} */
  const request = (n, rng) => (rng.below(2) === 0 ? add(n, rng) : { type: "read" });
  return { request, check, isAvailable: true };
}

/** @type {Client["request"]} */
function registerRequest(n, rng) {
  const key = Math.floor(n / REQUESTS_PER_KEY);
  const value = () => rng.below(REGISTER_VALUES);
  const kind = rng.below(3);
  if (kind === 0) return { type: "read", key };
  if (kind === 1) return { type: "write", key, value: value() };
  return { type: "cas", key, from: value(), to: value() };
}
