/**
 * The interface of all broadcast protocols, which wrappers such as `Repaired` use.
 * @module
 */
import type { Instant, Message, Tenant, TenantEffects } from "../../core/kernel/index.ts";
import type { FetchedPublication, PublicationId, PublishCommand } from "./publication.ts";

export interface Broadcaster<M extends Message = Message> extends Tenant<M, PublishCommand> {
  /**
   * Accepts a publication that arrived outside the protocol, for example by repair. A new
   * publication is delivered and spread; any other is dropped and counted. Returns whether the
   * publication has been delivered, now or earlier.
   */
  takeUp(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<M>,
  ): boolean;
  /**
   * Reports that another node has this publication. If this node published it before a restart,
   * numbering continues after it.
   */
  resume?(id: PublicationId): void;
  /**
   * Gives the protocol a test for publications that were certainly never delivered here. They count
   * as new, however old their numbers are.
   * @default a publication counts as seen once `SEEN_WINDOW` later publications have been seen
   */
  consult?(isUndelivered: (id: PublicationId) => boolean): void;
}
