/**
 * What all broadcast machines are to those that stand around them.
 * @module
 */
import type { Instant, Message, Tenant, TenantEffects } from "../kernel/index.ts";
import type { FetchedPublication, PublicationId, PublishCommand } from "./publication.ts";

export interface Broadcaster<M extends Message = Message> extends Tenant<M, PublishCommand> {
  /**
   * Takes up what has come another way, after `hops`: new, it is delivered and spread as if a peer had sent it; else it
   * is dropped and counted. False if it has neither been delivered now nor before.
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
   * The machine around this one knows for certain of some publications that they were never delivered here. They are new, however
   * far behind their numbers are. @default a publication counts as seen when `SEEN_WINDOW` later ones were
   */
  consult?(isUndelivered: (id: PublicationId) => boolean): void;
}
