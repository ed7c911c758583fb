/**
 * Rings beside members of 9fb040c, which hold no leases.
 * @module
 */
import type { Halt } from "../../agreement/index.ts";
import type { MemberView, MembershipConfig } from "../../membership/index.ts";
import { hasTags } from "../../ownership/index.ts";
import type { OwnerRules } from "../../ownership/index.ts";

/**
 * How long a new owner waits until the previous one has learned of it. Three times as long as
 * members gossip a piece of news.
 */
export function handoverGapMs({ retransmitMult, gossipIntervalMs }: MembershipConfig): number {
  return 3 * retransmitMult * gossipIntervalMs;
}

/** A ring with a policy halts while such a member lives and has the ring's tags. */
export function haltForOldPeer(
  oldPeers: readonly string[],
  members: readonly MemberView[],
  rules: OwnerRules,
): Halt | undefined {
  const names = new Set(oldPeers);
  const peer = members.find((member) => {
    const isLiving = member.state === "alive" || member.state === "suspect";
    return isLiving && names.has(member.name) && hasTags(member, rules);
  });
  if (peer === undefined) return undefined;
  const words = `${peer.name} runs an older version of hearsay, which may own keys without a lease`;
  const cure = "Upgrade it, or give the ring tags that it does not have";
  return { why: "olderMember", words, cure, missing: [] };
}
