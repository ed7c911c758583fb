/**
 * The interface that each class of faults implements.
 * @module
 */
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { PlannedNodes } from "./planned-nodes.ts";

export interface Fault {
  /** The stable name that reports use. */
  readonly name: string;
  /** Whether the fault needs keys and labels. */
  readonly isOfSecrets?: boolean;
  /**
   * Returns the scenario commands of the next fault, or an empty array if the fault is not possible
   * now.
   */
  commands(planned: PlannedNodes, rng: Rng): string[];
}

/** The number of live nodes that a fault must leave, which is the size of the smallest cluster. */
export const MIN_LIVE = 2;
