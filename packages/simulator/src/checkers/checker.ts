/**
 * The interface of a checker, which verifies an invariant that must hold in every run, whatever
 * faults occur.
 *
 *     Watch ── began ──▶ event · event · step ── event · step … ──▶ ended
 *                            │           └ a state machine has handled an input
 *                            └ during a step: a node emits an event, or sends something
 *
 * A checker only observes. It uses no random numbers and sends no commands, so a run is the same
 * with and without checkers.
 * @module
 */
import type { NodeInput } from "../../../hearsay/src/core/composition/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { WorldEvent, WorldSend } from "../world/world-options.ts";

/** A violation of a rule. */
export interface Violation {
  /** The name of the checker that found the violation. */
  readonly checker: string;
  readonly at: Instant;
  /** The node that violated the rule. */
  readonly node: string;
  /** What was found and what was expected, in one sentence. */
  readonly message: string;
}

/** The part of a checker that reports need. */
export interface PartChecker {
  /** The stable name that reports and counters use. */
  readonly name: string;
  /**
   * The number of comparisons that the checker made. A checker that compared nothing has proved
   * nothing.
   */
  readonly looks: number;
}

export interface Checker extends PartChecker {
  /** Called before the first node starts. */
  began?(cluster: Cluster): void;
  /**
   * Called whenever a node starts, including after a crash. Rules about the node's previous process
   * no longer apply.
   */
  started?(node: string): void;
  /** Checks an event, and describes the violation, if any, in one sentence. */
  event?(event: WorldEvent): string | undefined;
  /** Checks what a node sends during a step, and describes the violation, if any. */
  sent?(sent: WorldSend): string | undefined;
  /**
   * Checks a node after it has handled an input of this type, and describes the violation, if any.
   */
  step?(node: string, input: NodeInput["type"]): string | undefined;
}
