/**
 * Makes what says who owns which key: the node's readiness and its rings.
 * @module
 */
import { HearsayError } from "../../kernel/index.ts";
import { resolveMembershipConfig } from "../../membership/index.ts";
import type { Ports } from "../host/clock.ts";
import type { Maps } from "../maps/index.ts";
import { UPDATE_REQUESTS } from "../maps/map-updates.ts";
import { AGREED_MAP } from "../ownership/member-list.ts";
import type { AgreedMembers } from "../ownership/member-list.ts";
import { Readiness } from "../ownership/readiness.ts";
import { Rings } from "../ownership/rings.ts";
import type { FacetHost } from "./facet-host.ts";
import type { CheckedNodeOptions } from "../options/resolve-options.ts";

type Options = Pick<
  CheckedNodeOptions,
  "name" | "seeds" | "aloneAfterMs" | "eventBuffer" | "membership"
>;

export function makeOwnership(
  { name, seeds, aloneAfterMs, eventBuffer, membership }: Options,
  { clock, rng }: Ports,
  host: FacetHost,
  maps: Maps | undefined,
): { readonly readiness: Readiness; readonly rings: Rings } {
  const readiness = new Readiness({
    clock,
    hasSeeds: seeds.length > 0,
    aloneAfterMs,
    tell: (event) => host.tell(event),
    changed: () => rings.ready(),
  });
  const rings: Rings = new Rings({
    self: name,
    isRunning: () => host.running !== undefined,
    members: () => host.need().membership.members(),
    gone: () => host.need().membership.gone(clock.now()),
    node: () => {
      const { machine, driver } = host.running ?? {};
      return machine && driver && { deadline: machine.deadline, troubles: driver.troubles };
    },
    ping: (member) => host.request("membership", (id) => ({ type: "ping", id, name: member })),
    meet: (members) => {
      const addresses = members.map(({ address }) => address);
      const met = host.request("membership", (id) => ({ type: "join", id, addresses }));
      // One that cannot be reached hears of this node by gossip, or is suspected soon.
      met.catch(() => {});
    },
    below: (bound) => rng.below(bound),
    readiness,
    membership: resolveMembershipConfig(membership),
    agreedMembers: () => agreedMembersIn(maps),
    now: () => clock.now(),
    at: (when, callback) => clock.wake(when, callback),
    trouble: (error) => host.trouble(error),
    onError: (error) => host.threw("a watcher of a ring", error),
    buffer: eventBuffer,
    needsGap: (ring) => ring === UPDATE_REQUESTS,
  });
  return { readiness, rings };
}

/** @throws HearsayError `ERR_STATE` */
function agreedMembersIn(maps: Maps | undefined): AgreedMembers {
  if (maps !== undefined) return maps.map<readonly string[]>(AGREED_MAP, {});
  const words = "this policy of a ring keeps the agreed members in a map: remove `maps: false`";
  throw new HearsayError("ERR_STATE", words);
}
