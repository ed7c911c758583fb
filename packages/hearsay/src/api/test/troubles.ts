/**
 * Collects what a node reports as `trouble`.
 * @module
 */
import type { HearsayNode } from "../node.ts";

/** The list grows by a line `CODE: message` for each trouble. */
export function troublesOf(node: HearsayNode): string[] {
  const troubles: string[] = [];
  node.on("trouble", ({ error }) => troubles.push(`${error.code}: ${error.message}`));
  return troubles;
}

/** A handler of the program with a bug. */
export function buggy(): never {
  throw new TypeError("no such field");
}
