/**
 * Validates the arguments of the handler's functions.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import type { ObservedGossip } from "./observed-gossip.ts";

/** @throws HearsayError `ERR_OPTION` */
export function checkArgument(
  isRight: boolean,
  option: string,
  expected: string,
  received: unknown,
): void {
  if (isRight) return;
  const isNamed = typeof received === "string" || received === null;
  const got = isNamed ? JSON.stringify(received) : `a different ${typeof received}`;
  const message = `${option}: expected ${expected}, got ${got}`;
  throw new HearsayError("ERR_OPTION", message, { option, expected, received });
}

/** @throws HearsayError `ERR_OPTION` */
export function checkNode(node: HearsayNode | ObservedGossip): void {
  checkArgument(typeof node?.stats === "function", "node", "a node, such as sharedNode()", node);
}

/** This check avoids `instanceof`, because a bundle can have its own copy of the library. */
export function isGossip(node: HearsayNode | ObservedGossip): node is ObservedGossip {
  return !("members" in node);
}
