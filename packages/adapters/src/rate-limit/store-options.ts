/**
 * What all stores of rate limits take.
 * @module
 */
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { SharedHits } from "./shared-hits.ts";

/** Options of a store. */
export interface StoreOptions {
  /** Stores with the same name count together. Give each limiter of a program its own. @default "default" */
  readonly name?: string;
}

export function sharedHits(node: NodeOrOptions, { name = "default" }: StoreOptions): SharedHits {
  return new SharedHits(programNode(node), name);
}
