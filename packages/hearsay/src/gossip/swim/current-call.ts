/**
 * The arguments of the running call of `Membership.handle`, which the parts that send read from here.
 * It has a file of its own because `membership.ts` imports those parts.
 * @module
 */
import { NEVER } from "../../core/kernel/index.ts";
import type { Instant, Rng, TenantEffects } from "../../core/kernel/index.ts";
import type { MembershipMessage } from "./wire.ts";

export class CurrentCall {
  // Initialised with a number: V8 would box the value at each call if the field had ever held
  // another type.
  now: Instant = NEVER;
  rng!: Rng;
  effects!: TenantEffects<MembershipMessage>;
}
