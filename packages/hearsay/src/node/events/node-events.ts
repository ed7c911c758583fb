/**
 * Events that a node emits to its application.
 * @module
 */
import type { Skipped } from "../../gossip/ordering/index.ts";
import type { JudgementEvent } from "../../gossip/detection/index.ts";
import type { NodeEvent } from "../../core/kernel/index.ts";
import type {
  MembershipEvent,
  ProbedEvent,
  UdpBlockedEvent,
  UdpRestoredEvent,
} from "../../gossip/swim/index.ts";
import type { MessageEvent } from "../../gossip/messaging/index.ts";
import type { NeighbourEvent } from "../../gossip/overlay/index.ts";
import type { ReadyEvent } from "../../gossip/bootstrap/api/readiness.ts";
import type { TroubleEvent } from "../../runtime/events/troubles.ts";

/** A replicated map, set or counter has finished its initial synchronization. */
export interface MapReadyEvent {
  readonly type: "mapReady";
  readonly map: string;
  /**
   * The replica from which this node received the contents. It is `undefined` if no replica
   * answered in time, so that the map has only this node's own data.
   */
  readonly from: string | undefined;
}

/** An event from one of your own protocols. */
export interface TenantEvent {
  readonly type: "tenant";
  readonly event: NodeEvent;
}

/** Any event of a node, discriminated by `type`. */
export type HearsayEvent =
  | MembershipEvent
  | ProbedEvent
  | UdpBlockedEvent
  | UdpRestoredEvent
  | MessageEvent
  // A listener gets the alternative with exactly its `type`, so each type needs its own.
  | (NeighbourEvent & { readonly type: "neighbourUp" })
  | (NeighbourEvent & { readonly type: "neighbourDown" })
  | Skipped
  | JudgementEvent
  | MapReadyEvent
  | ReadyEvent
  | TroubleEvent
  | TenantEvent;

const KNOWN_EVENTS: ReadonlySet<string> = new Set<HearsayEvent["type"]>([
  "join",
  "suspect",
  "alive",
  "update",
  "leave",
  "fail",
  "conflict",
  "probed",
  "udpBlocked",
  "udpRestored",
  "message",
  "neighbourUp",
  "neighbourDown",
  "skipped",
  "judgement",
]);

/**
 * Converts a tenant's event to a node event. Events of the application's own tenants are wrapped in
 * a `TenantEvent`.
 */
export function asHearsayEvent(event: NodeEvent): HearsayEvent {
  return KNOWN_EVENTS.has(event.type) ? (event as HearsayEvent) : { type: "tenant", event };
}

/**
 * Returns the number of payload bytes that an event holds in a reader's buffer, in addition to the
 * event object.
 */
export function payloadBytes(event: HearsayEvent): number {
  return event.type === "message" ? event.payload.length : 0;
}
