/**
 * The context of one call of `NodeMachine.handle`, as the node's parts see it.
 * @module
 */
import type { DirectoryInput, Instant, Rng, SessionInput, TenantInput } from "../kernel/index.ts";
import type { NodeEffects } from "./host.ts";

export interface NodeCall {
  readonly now: Instant;
  readonly rng: Rng;
  readonly host: NodeEffects;
  /** Delivers an input to the tenant with this index, before the call ends. */
  deliver(tenant: number, input: TenantInput): void;
  /** The same for an event of a session. */
  deliverSession(tenant: number, input: SessionInput): void;
  /** Delivers an input to `handleDirectory` of all tenants except the sender. */
  deliverDirectory(sender: number, input: DirectoryInput): void;
  /** Queues all inputs that `work` delivers, and handles them when it has returned. */
  batch(work: () => void): void;
  /** Counts something that was not done. */
  drop(reason: string): void;
}
