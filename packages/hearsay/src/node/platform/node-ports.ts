/**
 * The platform services that `createNode` uses: the ports that it shares with other entry points,
 * plus snapshot files.
 * @module
 */
import { SnapshotFiles } from "../../cluster/maps/platform/snapshot-files.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import { socketPorts } from "../../runtime/platform/ports.ts";

/** Returns the platform services for a node that runs on Node.js. */
export function nodePorts(): Ports {
  return {
    ...socketPorts(),
    snapshots: (directory) => new SnapshotFiles(directory),
  };
}
