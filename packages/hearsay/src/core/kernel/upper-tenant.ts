/**
 * The contract of a protocol that builds on other tenants of its node. Such a protocol sends
 * commands to those tenants and receives their events, as an application would. Because this
 * happens inside the node machine, recordings can replay the protocol, and no tenant is ever
 * re-entered.
 * @module
 */
import type { Message } from "./message.ts";
import type { Command, NodeEvent, Tenant, TenantEffects } from "./tenant.ts";
import type { Instant } from "./time.ts";

/** A tenant that builds on other tenants. A node has at most one such tenant. */
export interface UpperTenant<C extends Command = Command> extends Tenant<Message, C> {
  /**
   * Returns whether another tenant's event goes only to `handleEvent` (`alone`), also to the
   * application (`too`), or only to the application (`undefined`). This method must not change any
   * state.
   */
  interestIn(event: NodeEvent): "alone" | "too" | undefined;
  /**
   * Handles another tenant's event. The event is delivered after the step that caused it, so that
   * tenant's state may have changed since.
   */
  handleEvent(event: NodeEvent, now: Instant, effects: UpperEffects): void;
}

export interface UpperEffects extends Pick<TenantEffects, "notify"> {
  /** Sends a command to another tenant, after the current input has been handled. */
  command<C extends Command>(tenant: string, command: C): void;
}
