/**
 * The arguments of the running call of `Membership.handle`, for the parts that send.
 * @module
 */
import { NEVER } from "../kernel/index.ts";
import type { Instant, Rng, TenantEffects } from "../kernel/index.ts";
import type { MembershipMessage } from "./wire.ts";

export class CurrentCall {
  // Initialised with a number: V8 would box the value at each call if the field had ever held
  // another type.
  now: Instant = NEVER;
  rng!: Rng;
  effects!: TenantEffects<MembershipMessage>;
  /**
   * Whether this call has sent a claim about this node directly to every member, instead of by
   * gossip.
   */
  hasSentOwnClaim = false;

  begin(now: Instant, rng: Rng, effects: TenantEffects<MembershipMessage>): void {
    this.now = now;
    this.rng = rng;
    this.effects = effects;
    this.hasSentOwnClaim = false;
  }
}
