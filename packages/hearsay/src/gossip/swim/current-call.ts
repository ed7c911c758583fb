/**
 * Holds the arguments of the current call of `Membership.handle`, for the components that send
 * messages. The class has its own file because `membership.ts` imports those components.
 * @module
 */
import { NEVER } from "../../core/kernel/index.ts";
import type { Instant, Rng, TenantEffects } from "../../core/kernel/index.ts";
import type { CrashMessage } from "./crashes/wire.ts";
import type { MembershipMessage } from "./wire.ts";

export class CurrentCall {
  // This field is initialized with a number, because V8 would box the value on each call if the
  // field had ever held another type.
  now: Instant = NEVER;
  rng!: Rng;
  effects!: TenantEffects<MembershipMessage | CrashMessage>;
}
