/**
 * The contract of a protocol that builds on other tenants of its node. It gives them commands and receives their events, as an
 * application would, but inside the machine. So recordings replay it, and no tenant is ever re-entered.
 * @module
 */
import type { Message } from "./message.ts";
import type { Command, NodeEvent, Tenant, TenantEffects } from "./tenant.ts";
import type { Instant } from "./time.ts";

/** A node has one at most. @internal */
export interface UpperTenant<C extends Command = Command> extends Tenant<Message, C> {
  /** Whether an event of another tenant goes to `handleEvent`: alone, or to the application too. Changes nothing. */
  interestIn(event: NodeEvent): "alone" | "too" | undefined;
  /** The event is delivered after the step that caused it, so the state of its tenant may be further. */
  handleEvent(event: NodeEvent, now: Instant, effects: UpperEffects): void;
}

/** @internal */
export interface UpperEffects extends Pick<TenantEffects, "notify"> {
  /** Sends a command to another tenant, after the current input has been handled. */
  command<C extends Command>(tenant: string, command: C): void;
}
