/**
 * Adapts `Membership` to the interface through which the Serf layer looks up members.
 * @module
 */
import { addressBytes, addressPort } from "../../core/kernel/index.ts";
import type { Membership } from "../../gossip/swim/index.ts";
import type { SerfMembers } from "../../gossip/serf/protocol/index.ts";

export function serfMembersOf(membership: Membership): SerfMembers {
  return {
    stateOf: (name) => membership.stateOf(name),
    live: () =>
      membership.members().filter(({ state }) => state === "alive" || state === "suspect"),
    self: () => membership.local,
    describe: (name) => {
      const member = membership.member(name);
      if (member === undefined) return undefined;
      const { address, tags, state, versions } = member;
      const [addr, port] = [addressBytes(address), addressPort(address)];
      return { name, addr, port, tags, state, versions };
    },
  };
}
