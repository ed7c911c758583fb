/**
 * Makes the parts that decide which node may act: the node's readiness, its part in agreement, and
 * its rings.
 * @module
 */
import { timingOf } from "../../agreement/index.ts";
import { resolveMembershipConfig } from "../../membership/index.ts";
import type { SnapshotStore } from "../../replication/index.ts";
import { Groups } from "../agreement/groups.ts";
import type { Ports } from "../host/clock.ts";
import { UPDATE_REQUESTS } from "../maps/update-ports.ts";
import { Readiness } from "../ownership/readiness.ts";
import { Rings } from "../ownership/rings.ts";
import type { RingsPorts } from "../ownership/rings.ts";
import { noop } from "../noop.ts";
import type { SubsystemHost } from "./subsystem-host.ts";
import type { CheckedNodeOptions } from "../options/resolve-options.ts";

type Options = Pick<
  CheckedNodeOptions,
  "name" | "seeds" | "discovery" | "aloneAfterMs" | "eventBuffer" | "membership"
>;

export function makeOwnership(
  { name, seeds, discovery, aloneAfterMs, eventBuffer, membership: asked }: Options,
  { clock }: Ports,
  host: SubsystemHost,
  store: SnapshotStore | undefined,
  { requests, halted }: Pick<RingsPorts, "requests" | "halted">,
): { readonly readiness: Readiness; readonly groups: Groups; readonly rings: Rings } {
  const membership = resolveMembershipConfig(asked);
  const { leaseMs } = timingOf(membership.probeIntervalMs);
  const readiness = new Readiness({
    clock,
    hasSeeds: seeds.length > 0,
    hasDiscovery: discovery !== undefined,
    aloneAfterMs,
    emit: (event) => host.emit(event),
    changed: () => {
      rings.ready();
      groups.refresh();
    },
  });
  const groups: Groups = new Groups({ host, clock, readiness, store, leaseMs });
  const rings: Rings = new Rings({
    self: name,
    clock,
    groups,
    requests,
    halted,
    // Longer than the election of a new coordinator.
    haltMs: 2 * leaseMs,
    isRunning: () => host.running !== undefined,
    members: () => host.need().membership.members(),
    node: () => {
      const { machine, driver } = host.running ?? {};
      return machine && driver && { deadline: machine.deadline, troubles: driver.troubles };
    },
    exchangeState: (members) => {
      const addresses = members.map(({ address }) => address);
      const exchanged = host.request("membership", (id) => ({ type: "join", id, addresses }));
      // A member that cannot be reached learns of this node by gossip, or is suspected soon.
      exchanged.catch(noop);
    },
    readiness,
    membership,
    now: () => clock.now(),
    trouble: (error) => host.trouble(error),
    onError: (error) => host.threw("a watcher of a ring", error),
    buffer: eventBuffer,
    needsGap: (ring) => ring === UPDATE_REQUESTS,
  });
  return { readiness, groups, rings };
}
