/**
 * A feature of a node, such as topics, aggregates or maps, which starts and stops with the node.
 * @module
 */
import type { NodeEvent } from "../../core/kernel/index.ts";
import type { Capacity } from "./capacity.ts";

/** Data that no other member has confirmed. */
export interface Unconfirmed {
  /** Names the data, such as `the latest writes to "orders"`. */
  readonly what: string;
  /** The members were too slow or had no room, or an instance that may be running is absent. */
  readonly cause: "members" | "room" | "absent";
}

export interface Subsystem {
  /** Called when the node has started. From then on, commands reach the machine. */
  start(): void;
  /**
   * Offers an event from the node's machine, and returns true if the subsystem has consumed it. No
   * other subsystem then sees events of that type.
   */
  deliver(event: NodeEvent): boolean;
  /**
   * Returns the usage of the subsystem's limits. It is called only while the node is running, and
   * `self` is the node's name.
   */
  capacities?(self: string): Capacity[];
  /** Called when the node has stopped. Ends all pending calls and waits. */
  close(error: Error): void;
}
