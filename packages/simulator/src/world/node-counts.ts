/**
 * The counters of node faults since the world was created. Campaigns use them to prove that faults
 * have occurred.
 * @module
 */
import type { Memory } from "./node-spec.ts";

export interface NodeCounts {
  readonly crashes: number;
  readonly restarts: number;
  /** Restarts with the application's stored data. */
  readonly remembered: number;
  /**
   * Restarts with outdated stored data. `tornMemories` counts restarts with damaged stored data.
   */
  readonly oldMemories: number;
  readonly tornMemories: number;
  /** Restarts at another address. */
  readonly moved: number;
  /** Nodes that took over the address of a dead node. */
  readonly takenOver: number;
  readonly pauses: number;
  /** Inputs that waited for a paused or busy process. */
  readonly waited: number;
  /** Inputs that slow processes handled. */
  readonly slowed: number;
  /** Jumps of wall clocks. */
  readonly jumps: number;
  /** Starts with a wall clock that had jumped. */
  readonly startsAfterJump: number;
  /** Changes of a clock's rate. */
  readonly drifts: number;
  /** Machines that were saved and restored. */
  readonly renewed: number;
  /** Datagrams and streams that a node could not decrypt. */
  readonly refused: number;
}

/** The mutable implementation of the node counters. */
export class NodeCounters implements NodeCounts {
  crashes = 0;
  restarts = 0;
  remembered = 0;
  moved = 0;
  takenOver = 0;
  pauses = 0;
  waited = 0;
  slowed = 0;
  jumps = 0;
  startsAfterJump = 0;
  drifts = 0;
  oldMemories = 0;
  tornMemories = 0;
  renewed = 0;
  refused = 0;

  /**
   * Counts the start of a process, including whether it is a restart, changed its address, had
   * stored data, or followed a clock jump.
   */
  start(again: boolean, moved: boolean, memory: Memory, jumped: boolean): void {
    if (jumped) this.startsAfterJump++;
    if (again) this.restarts++;
    if (again && moved) this.moved++;
    if (!again) return;
    if (memory === "whole") this.remembered++;
    else if (memory === "old") this.oldMemories++;
    else if (memory === "torn") this.tornMemories++;
  }
}
