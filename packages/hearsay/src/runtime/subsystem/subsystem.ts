/**
 * A feature of a node, such as topics, aggregates or maps, which starts and stops with the node.
 * @module
 */
import type { NodeEvent } from "../../core/kernel/index.ts";
import type { Capacity } from "./capacity.ts";

export interface Subsystem {
  /** The node runs: from now on commands arrive. */
  start(): void;
  /** Returns true if it has taken the event of the node's machine. No other subsystem then sees events of that type. */
  deliver(event: NodeEvent): boolean;
  /** The usage of its limits. Called only while the node, named `self`, runs. @internal */
  capacities?(self: string): Capacity[];
  /** The node was stopped: ends whatever waits. */
  close(error: Error): void;
}
