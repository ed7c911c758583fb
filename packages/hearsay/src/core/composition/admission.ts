/**
 * How a node without membership refuses peers, before any tenant hears of them.
 * @module
 */
import type { Address, Instant, Message, Tenant } from "../kernel/index.ts";
import type { Hello } from "./hello.ts";
import type { NodeEffects } from "./host.ts";

/** The input that is being handled. */
export interface AdmissionContext {
  readonly now: Instant;
  readonly host: Pick<NodeEffects, "notify">;
}

export interface Admission {
  /** Whether the node refuses every peer. A link that is already up closes at its next message. */
  isHalted(now: Instant): boolean;
  admitsLink(hello: Hello, context: AdmissionContext): boolean;
  /** Called for each message of a datagram, in order. */
  admitsMessage(to: Tenant, message: Message, from: Address, context: AdmissionContext): boolean;
}
