/**
 * Detects protocols of the toolkit that cannot work as tenants of a gossip node.
 * @see docs/toolkit.md#on-a-gossip-node
 * @module
 */
import { HearsayError, protocolOf } from "../../../core/kernel/index.ts";
import type { RegisteredProtocol, Tenant } from "../../../core/kernel/index.ts";

interface Need {
  /** The tenants that meet the need. */
  readonly metBy: readonly string[];
  readonly reason: string;
}

const MEMBERS: Need = {
  metBy: ["membership"],
  reason: "a member list, which a gossip node does not have. Use createNode",
};
const NEIGHBOURS: Need = {
  metBy: ["membership", "hyparview"],
  reason:
    'neighbours that know each other, which peer sampling does not provide. Use the protocol "plumtree"',
};

const NEEDS: Partial<Record<RegisteredProtocol, Need>> = {
  coordinated: MEMBERS,
  detection: MEMBERS,
  mail: MEMBERS,
  messaging: MEMBERS,
  requests: MEMBERS,
  state: MEMBERS,
  antiEntropy: NEIGHBOURS,
  averaging: NEIGHBOURS,
  flood: NEIGHBOURS,
  plumtree: NEIGHBOURS,
  randomLinks: NEIGHBOURS,
};

/**
 * Returns an error for each tenant that lacks a protocol that it depends on. A protocol is
 * recognized by its name and channel letter, which wrappers such as `Repaired` preserve.
 */
export function unmetNeeds(own: readonly Tenant[], overlay: Tenant): HearsayError[] {
  const present = new Set([overlay, ...own].map(({ name }) => name));
  return own.flatMap(({ name, wire: { channel } }) => {
    const protocol = channel && protocolOf(channel);
    const need = protocol === name ? NEEDS[protocol] : undefined;
    if (need === undefined || need.metBy.some((other) => present.has(other))) return [];
    return new HearsayError("ERR_TENANT", `tenant "${name}" needs ${need.reason}`, {
      option: "tenants",
      expected: "a protocol that works on a gossip node; see docs/toolkit.md",
      received: name,
    });
  });
}
