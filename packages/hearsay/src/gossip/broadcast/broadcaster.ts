/**
 * The interface of all broadcast protocols, which wrappers such as `Repaired` use.
 * @module
 */
import type { Instant, Message, Tenant, TenantEffects } from "../../core/kernel/index.ts";
import type { FetchedPublication, PublicationId, PublishCommand } from "./publication.ts";

export interface Broadcaster<M extends Message = Message> extends Tenant<M, PublishCommand> {
  /**
   * Accepts a publication that came another way, such as by repair. A new one is delivered and
   * spread, others are dropped and counted. Returns whether it is delivered, now or earlier.
   */
  takeUp(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<M>,
  ): boolean;
  /** Another node has this publication, perhaps from an earlier run of this node. */
  resume?(id: PublicationId): void;
  /**
   * Gives the protocol a test for publications that were certainly never delivered here. They count
   * as new, however old their numbers are. @default a publication counts as seen when `SEEN_WINDOW`
   * later ones were
   */
  consult?(isUndelivered: (id: PublicationId) => boolean): void;
}
