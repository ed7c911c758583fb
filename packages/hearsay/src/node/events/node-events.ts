/**
 * Events that a node emits to its application.
 * @module
 */
import type { Skipped } from "../../gossip/ordering/index.ts";
import type { JudgementEvent } from "../../gossip/detection/index.ts";
import type { NodeEvent, Tenant } from "../../core/kernel/index.ts";
import type {
  MembershipEvent,
  ProbedEvent,
  UdpBlockedEvent,
  UdpRestoredEvent,
} from "../../gossip/swim/index.ts";
import type { MessageEvent } from "../../gossip/messaging/index.ts";
import type { NeighbourEvent } from "../../gossip/overlay/index.ts";
import type { ReadyEvent } from "../../gossip/bootstrap/api/readiness.ts";
import type { ProtocolRow } from "../../runtime/driver/protocol-types.ts";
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

/** An `event` from one of your own protocols, whose name is `tenant`. */
export interface TenantEvent<Name = string, Event = NodeEvent> {
  readonly type: "tenant";
  readonly tenant: Name;
  readonly event: Event;
}

type TenantEventOf<Row> = Row extends [unknown, infer Name, infer Event]
  ? TenantEvent<Name, Extract<Event, NodeEvent>>
  : never;

/** Any event of a node, discriminated by `type`. */
export type HearsayEvent<Tenants extends readonly Tenant[] = readonly Tenant[]> =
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
  | TenantEventOf<ProtocolRow<Tenants[number]>>;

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
  "tenant",
]);

/** Whether an event of the node's machine is meant for the application. */
export function isHearsayEvent(event: NodeEvent): event is HearsayEvent {
  return KNOWN_EVENTS.has(event.type);
}

/**
 * Returns the number of payload bytes that an event holds in a reader's buffer, in addition to the
 * event object.
 */
export function payloadBytes(event: HearsayEvent): number {
  return event.type === "message" ? event.payload.length : 0;
}
