/**
 * The state and dependencies that the parts of `ReliableBroadcast` share.
 * @module
 */
import type {
  Instant,
  PathQueries,
  PeerId,
  Peers,
  Rng,
  TenantEffects,
} from "../../core/kernel/index.ts";
import type { PublicationId } from "../broadcast/publication.ts";
import type { ClusterClock } from "./cluster-clock.ts";
import type { LinkLeases } from "./link-leases.ts";
import type { MessageLog } from "./message-log.ts";
import type { ReliableMessage } from "./wire.ts";

/** The window of a paced link, which repair shares with the inner protocol. */
export interface PageWindow {
  nextPage(now: Instant): { readonly bytes: number; readonly fits: boolean };
  onPageSent(bytes: number, now: Instant, effects: TenantEffects): void;
}

/** The part of an inner protocol that queues messages for slow links. Repair leaves them alone. */
export interface PacedBroadcast {
  pace(peer: PeerId): void;
  pacedLink(peer: PeerId): PageWindow | undefined;
  isWaitedFor(now: Instant): boolean;
  isOnItsWay(id: PublicationId, peer: PeerId, now: Instant): boolean;
  isCatchingUp(origin: string, now: Instant, links: PathQueries): boolean;
}

export interface RepairState {
  readonly paced: PacedBroadcast | undefined;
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
  readonly effects: TenantEffects<ReliableMessage> & PathQueries;
}

/** Whether a publisher's messages are arriving in a backlog, so that a fetch would repeat them. */
export function isCatchingUp(
  { origin }: Pick<PublicationId, "origin">,
  { paced }: RepairState,
  { now, effects }: RepairContext,
): boolean {
  return paced?.isCatchingUp(origin, now, effects) === true;
}
