/**
 * The hooks with which a node rejects peers before their traffic reaches its tenants.
 * @module
 */
import type { Address, Instant, Message, Tenant } from "../kernel/index.ts";
import type { Hello } from "./hello.ts";
import type { NodeEffects } from "./host.ts";

/** The context of the input that is being handled. */
export interface AdmissionContext {
  readonly now: Instant;
  readonly host: Pick<NodeEffects, "notify">;
}

export interface Admission {
  /** Called for each hello, before `admitsLink`. */
  admitsHello(hello: Hello, context: AdmissionContext): boolean;
  /** Called when a link opens and for each of its frames, because the answer can change. */
  admitsLink(name: string, context: AdmissionContext): boolean;
  /**
   * Called for an incoming stream. The sender is not passed, because a stream does not name its
   * sender and nodes of different versions can share a host.
   */
  admitsStream?(to: Tenant): boolean;
  /** Called for each message of a datagram, in order. */
  admitsMessage(to: Tenant, message: Message, from: Address, context: AdmissionContext): boolean;
}
