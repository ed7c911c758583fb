/**
 * `hearsay/membership`: cluster membership using SWIM with Lifeguard, as a pure state machine.
 * @module
 */

export { Membership } from "../gossip/swim/index.ts";
export type {
  ClusterOptions,
  Conflict,
  FailedAddress,
  HealingOptions,
  Informant,
  JoinFailure,
  LifeguardOptions,
  LostMember,
  MembershipCommand,
  MembershipConfig,
  MembershipInit,
  MembershipNodeOptions,
  MembershipOptions,
  MembershipOutcome,
  MembershipPreset,
  PathTried,
  RunningSuspicion,
  Tags,
} from "../gossip/swim/index.ts";
