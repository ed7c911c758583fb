/**
 * `hearsay/membership`: cluster membership using SWIM with Lifeguard, as a pure state machine.
 * @module
 */

export { Membership } from "../gossip/swim/index.ts";
export type {
  ClusterOptions,
  Conflict,
  HealingOptions,
  Informant,
  LifeguardOptions,
  LostMember,
  MembershipCommand,
  MembershipConfig,
  MembershipInit,
  MembershipNodeOptions,
  MembershipOptions,
  MembershipPreset,
  RunningSuspicion,
  Tags,
} from "../gossip/swim/index.ts";
