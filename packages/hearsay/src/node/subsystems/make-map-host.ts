/**
 * Connects the map host to a node's driver, clock and snapshots.
 * @module
 */
import { mapClocksOf } from "../../gossip/maps/api/map-clocks.ts";
import { MAP_RING_PREFIX } from "../../coordination/agreement/protocol/index.ts";
import { NodeMapHost } from "../../gossip/maps/protocol/index.ts";
import type { MapNode } from "../../gossip/maps/protocol/index.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import { Snapshots } from "../../cluster/maps/api/snapshots.ts";
import type { ReplicaStorage } from "../../cluster/maps/api/replica-storage.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";
import type { ReportTrouble } from "../../runtime/events/lasting-troubles.ts";

const TENANT = "antiEntropy";

export function makeMapHost(
  host: NodeSubsystemHost,
  { clock, crc32 }: Ports,
  hasSeeds: boolean,
  storage: ReplicaStorage | undefined,
): NodeMapHost<Snapshots> {
  const node: MapNode = {
    ...mapClocksOf(clock),
    machine: () => host.running?.antiEntropy,
    directory: () => host.running?.directory,
    send: (command) => host.running?.driver.command(TENANT, command),
    ask: (command, done) => host.ask(TENANT, command, done),
    sendLifecycle: (command) => {
      const { driver, replicas } = host.running ?? {};
      if (replicas !== undefined) driver?.command(replicas.name, command);
      return replicas;
    },
    isAlone: () => {
      const membership = host.running?.membership;
      // Check the count first, because `members()` copies every member.
      if (hasSeeds || membership === undefined || membership.aliveCount > 1) return false;
      return membership.members().length === 1;
    },
    isJoining: () => host.firstJoin() !== undefined,
  };
  const trouble: ReportTrouble = (error, lasting) => host.trouble(error, lasting);
  const voteFiles = {
    isKept: (map: string): boolean =>
      host.running?.agreement.ring(MAP_RING_PREFIX + map)?.disk.keepsState === true,
    discard: (map: string): void => {
      const { driver, agreement } = host.running ?? {};
      const command = { type: "discard", ring: MAP_RING_PREFIX + map };
      if (agreement !== undefined) driver?.command(agreement.name, command);
    },
  };
  return new NodeMapHost(
    node,
    storage &&
      new Snapshots({
        storage,
        trouble,
        crc32,
        wallMs: node.wallMs,
        voteFiles,
        nextTurn: node.nextTurn,
      }),
  );
}
