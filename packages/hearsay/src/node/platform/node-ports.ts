/**
 * What `createNode` takes from this machine: the shared ports, snapshot files and signals.
 * @module
 */
import { SnapshotFiles } from "../../cluster/maps/platform/snapshot-files.ts";
import type { Ports } from "../../runtime/host/clock.ts";
import { closeOnSignals } from "./automatic-shutdown.ts";
import { socketPorts } from "../../runtime/platform/ports.ts";

/** The platform of a node that runs on Node.js. */
export function nodePorts(): Ports {
  return {
    ...socketPorts(),
    snapshots: (directory) => new SnapshotFiles(directory),
    onSignal: closeOnSignals,
  };
}
