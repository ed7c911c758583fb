/**
 * The contract of a class of faults.
 * @module
 */
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { PlannedNodes } from "./planned-nodes.ts";

export interface Fault {
  /** The stable name that reports use. */
  readonly name: string;
  /** Whether the fault needs keys and labels. */
  readonly isOfSecrets?: boolean;
  /** Returns the next commands, or nothing if the fault is not possible now. */
  commands(planned: PlannedNodes, rng: Rng): string[];
}

/** Live nodes that must be left: the smallest cluster. */
export const MIN_LIVE = 2;
