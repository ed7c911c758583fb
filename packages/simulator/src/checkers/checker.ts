/**
 * The contract of a checker: what must hold in every run, whatever faults happen.
 *
 *     Watch ── began ──▶ event · event · step ── event · step … ──▶ ended
 *                            │           └ a machine has handled an input
 *                            └ during a step: a node reports an event to its application, or sends something
 *
 * A checker only watches. It uses no random numbers and sends no commands, so a run is the same
 * with checkers and without.
 * @module
 */
import type { NodeInput } from "../../../hearsay/src/core/composition/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { WorldEvent, WorldSend } from "../world/world-options.ts";

/** A broken rule. */
export interface Violation {
  /** Name of the checker that found it. */
  readonly checker: string;
  readonly at: Instant;
  /** The node that broke it. */
  readonly node: string;
  /** What was found and what was expected, in one sentence. */
  readonly message: string;
}

/** The part of a checker that reports need. */
export interface PartChecker {
  /** The name in reports and counters; it does not change. */
  readonly name: string;
  /**
   * How often it had something to compare. A checker that never compared anything has proved
   * nothing.
   */
  readonly looks: number;
}

export interface Checker extends PartChecker {
  /** Called before the first node starts. */
  began?(cluster: Cluster): void;
  /**
   * Called when a node starts, also after a crash. Rules about its earlier run no longer apply.
   */
  started?(node: string): void;
  /** What is wrong with this event, in a sentence. */
  event?(event: WorldEvent): string | undefined;
  /** What is wrong with what a node sends, during a step. */
  sent?(sent: WorldSend): string | undefined;
  /** What is wrong with this node after a step in which it has handled an input of this type. */
  step?(node: string, input: NodeInput["type"]): string | undefined;
}
