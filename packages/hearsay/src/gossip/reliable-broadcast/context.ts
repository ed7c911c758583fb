/**
 * The state and dependencies that the parts of `ReliableBroadcast` share.
 * @module
 */
import type { Instant, Peers, Rng, RouteEffects, TenantEffects } from "../../core/kernel/index.ts";
import type { ClusterClock } from "./cluster-clock.ts";
import type { LinkLeases } from "./link-leases.ts";
import type { MessageLog } from "./message-log.ts";
import type { ReliableMessage } from "./wire.ts";

export interface RepairState {
  readonly log: MessageLog;
  readonly clock: ClusterClock;
  readonly links: LinkLeases;
  readonly peers: Peers;
  /** The maximum total size, in bytes, of the list items in one message on a link. */
  readonly pageBytes: number;
}

/** The time, the random generator and the effects of the input that is being handled. */
export interface RepairContext {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: TenantEffects<ReliableMessage> & RouteEffects;
}
