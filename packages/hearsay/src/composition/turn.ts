/**
 * One call of the node machine, as its parts see it.
 * @module
 */
import type { DirectoryInput, Instant, Rng, SessionInput, TenantInput } from "../kernel/index.ts";
import type { NodeEffects } from "./host.ts";

export interface Turn {
  readonly now: Instant;
  readonly rng: Rng;
  readonly host: NodeEffects;
  /** Queues an input for the tenant with this index; it is handled before the turn is over. */
  deliver(tenant: number, input: TenantInput): void;
  /** The same for news of a session. */
  inform(tenant: number, input: SessionInput): void;
  /** Queues an input of or for the directory, for all tenants that read such, but the sender. */
  informOfDirectory(sender: number, input: DirectoryInput): void;
  /** Hands on the inputs that `work` queues only when all are queued. */
  together(work: () => void): void;
  /** Counts something that was not done. */
  drop(reason: string): void;
}
