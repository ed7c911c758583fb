/**
 * Counts a node's events for the metrics. Every key is a type that the library defines, never the
 * name of a member, so the number of series is bounded.
 * @module
 */
import type { HearsayEvent } from "hearsay";

export class EventCounts {
  readonly byType: Map<string, number> = new Map();
  /** The `fail` events, by the type of their reason. */
  readonly failures: Map<string, number> = new Map();
  /** The `update` events with the reason `restarted`. */
  restarts = 0;

  add(event: HearsayEvent | { readonly type: "missed" }): void {
    increment(this.byType, event.type);
    if (event.type === "fail") increment(this.failures, event.reason.type);
    if (event.type === "update" && event.reason.type === "restarted") this.restarts++;
  }
}

function increment(counts: Map<string, number>, key: string): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}
