/**
 * Collects what nodes report as `trouble`.
 * @module
 */
import type { HearsayNode } from "../node.ts";

/** The list grows by a line `CODE: message` for each trouble. */
export function troublesOf(...nodes: HearsayNode[]): string[] {
  const troubles: string[] = [];
  for (const node of nodes)
    node.on("trouble", ({ error }) => troubles.push(`${error.code}: ${error.message}`));
  return troubles;
}

/** A handler of the program with a bug. */
export function buggy(): never {
  throw new TypeError("no such field");
}
