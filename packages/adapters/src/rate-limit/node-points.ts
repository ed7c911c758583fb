/**
 * The counters that all limiters of rate-limiter-flexible on one node share. As with Redis, only
 * `keyPrefix` separates limiters, so a program may create them in any order and at any time.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import { isNode, programNode } from "../node/program-node.ts";
import { SharedHits } from "./shared-hits.ts";

/**
 * The counters are registered globally under this key, because a program may load the adapters once
 * by `import` and once by `require`.
 */
const BY_NODE = Symbol.for("hearsay.rate-limiter-flexible");

/**
 * @param given the node; by default, `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function pointsOf(given: HearsayNode | undefined): SharedHits {
  if (given !== undefined && (typeof given !== "object" || given === null || !isNode(given))) {
    const expected = "a hearsay node, or undefined for sharedNode()";
    const message = `storeClient of RateLimiterHearsay: expected ${expected}; remove the option if it is still your Redis client`;
    throw new HearsayError("ERR_OPTION", message, { option: "storeClient", expected });
  }
  const program = programNode(given);
  const global = globalThis as { [BY_NODE]?: WeakMap<HearsayNode, SharedHits> };
  const byNode = (global[BY_NODE] ??= new WeakMap<HearsayNode, SharedHits>());
  const points = byNode.get(program.node) ?? new SharedHits(program, "rate-limiter-flexible");
  byNode.set(program.node, points);
  return points;
}
