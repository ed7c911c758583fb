/**
 * The contract of a class of faults.
 * @module
 */
import type { Rng } from "../../kernel/index.ts";
import type { Stage } from "./stage.ts";

export interface Fault {
  /** The name in reports; it does not change. */
  readonly name: string;
  /** Whether the fault needs keys and labels. */
  readonly isOfSecrets?: boolean;
  /** The next commands, or nothing if the fault is not possible now. */
  commands(stage: Stage, rng: Rng): string[];
}

/** Live nodes that must be left, so that the scenario can continue. */
export const LEAST_LIVE = 2;
