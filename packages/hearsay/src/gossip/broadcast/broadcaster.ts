/**
 * The interface of all broadcast protocols, which wrappers such as `Repaired` use.
 * @module
 */
import type { Instant, Message, Tenant, TenantEffects } from "../../core/kernel/index.ts";
import type { FetchedPublication, PublicationId, PublishCommand } from "./publication.ts";

export interface Broadcaster<M extends Message = Message> extends Tenant<M, PublishCommand> {
  /**
   * Accepts a publication that arrived outside the protocol, for example by repair. A new
   * publication is delivered and forwarded; any other publication is dropped and counted. Returns
   * whether the publication has been delivered, now or earlier.
   */
  acceptFetched(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<M>,
  ): boolean;
  /**
   * Reports that another node has this publication. If this node published it before a restart,
   * this node's sequence numbers continue after that publication's number.
   */
  resume?(id: PublicationId): void;
  /**
   * Gives the protocol a predicate for publications that have certainly never been delivered on
   * this node. Such publications count as new, however old their sequence numbers are.
   * @default a publication counts as seen once `SEEN_WINDOW` later publications have been seen
   */
  consult?(isUndelivered: (id: PublicationId) => boolean): void;
}
