/**
 * Creates the subsystems that decide which node may act: readiness, the node's part in the
 * agreement protocol, and its rings, jobs and locks.
 * @module
 */
import { timingOf } from "../../coordination/agreement/protocol/index.ts";
import { resolveMembershipConfig } from "../../gossip/swim/index.ts";
import type { ReplicaStorage } from "../../cluster/maps/api/replica-storage.ts";
import { Groups } from "../../coordination/agreement/api/groups.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import { Halts } from "../../coordination/rings/api/halts.ts";
import { Readiness } from "../../gossip/bootstrap/api/readiness.ts";
import { Rings } from "../../coordination/rings/api/rings.ts";
import type { RosterParts } from "../../coordination/rings/api/rosters.ts";
import { zonesOf } from "../machine/zones.ts";
import type { NodeRequests } from "../../cluster/requests/api/node-requests.ts";
import { Locks } from "../../coordination/locks/api/locks.ts";
import { Singles } from "../../coordination/locks/api/singles.ts";
import { WorkSurvey } from "../../coordination/locks/api/work-survey.ts";
import type { ResolvedNodeOptions } from "../options/resolve-options.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";
import { ClusterNameGuard } from "./cluster-name-guard.ts";

type Options = Pick<
  ResolvedNodeOptions,
  "name" | "cluster" | "discovery" | "database" | "eventBuffer" | "membership" | "zoneTag"
>;

export interface Ownership {
  readonly groups: Groups;
  readonly rings: Rings;
  readonly singles: Singles;
  readonly halts: Halts;
  readonly locks: Locks;
  readonly work: WorkSurvey;
  readonly readiness: Readiness;
  readonly clusterNames: ClusterNameGuard | undefined;
}

export function makeOwnership(
  { name, cluster, discovery, database, eventBuffer, membership: asked, zoneTag }: Options,
  { clock, rng }: Ports,
  host: NodeSubsystemHost,
  storage: ReplicaStorage | undefined,
  requests: () => NodeRequests | undefined,
  maps: RosterParts["maps"],
): Ownership {
  const membership = resolveMembershipConfig(asked);
  const { leaseMs } = timingOf(membership.probeIntervalMs);
  const readiness: Readiness = new Readiness({
    clock,
    hasDiscovery: discovery !== undefined,
    runner: () => host.running?.seeds,
    emit: (event) => host.emit(event),
    changed: (isMerged) => {
      const { driver, directory, exits } = host.running ?? {};
      exits?.name(false);
      if (isMerged && directory !== undefined) driver?.command(directory.name, { type: "survey" });
      rings.ready();
      groups.refresh();
    },
  });
  const groups: Groups = new Groups(host, clock, readiness, storage, leaseMs);
  const halted = (): void => halts.answer();
  const clusterNames = database && new ClusterNameGuard(host, database, cluster);
  const rings: Rings = new Rings({
    self: name,
    groups,
    database: clusterNames?.database,
    rng,
    membership,
    buffer: eventBuffer,
    requests,
    halted,
    maps,
    zone: () => zonesOf(host.need().membership, zoneTag)(name),
  });
  const singles = new Singles(rings);
  const halts = new Halts(rings, () => [...rings.halts(), ...singles.halts()]);
  const locks = new Locks(rings);
  const work = new WorkSurvey(rings, singles, locks);
  // Subsystems close in this order. Locks precede rings, so that their calls fail with the shutdown as
  // the reason, and not with a closed ring.
  return { clusterNames, locks, groups, rings, singles, halts, work, readiness };
}
