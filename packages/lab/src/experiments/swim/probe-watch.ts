/**
 * Determines which member each node probes, and when, from the pings in the node's packets.
 *
 * An indirect ping on behalf of another node looks like the node's own probe, and only its timing
 * differs. Without local health, probe rounds start exactly one probe interval apart, and indirect
 * pings fall in between. Because the first round of a new node is early, a node's schedule is known
 * only once two of its pings are a whole number of intervals apart.
 * @module
 */
import { PING } from "hearsay/internal";
import { LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";
import { Meter } from "../meter.ts";

export interface Probe {
  readonly node: string;
  readonly target: string;
  readonly at: number;
}

/**
 * The tolerance for comparing times. It is smaller than the difference between two random times.
 */
const SAME_INSTANT_MS = 1e-6;

/**
 * Creates a cluster that reports its probes to `onProbe`. The nodes must run without local health,
 * and the reports are accurate once the cluster has formed.
 */
export function watchedCluster(
  parameters: ClusterParameters,
  seed: number,
  intervalMs: number,
  onProbe: (probe: Probe, lab: LabCluster) => void,
): LabCluster {
  /** When the latest round of each node began. */
  const rounds = new Map<string, number>();
  /** The ping times of the nodes whose schedule is not known yet. */
  const first = new Map<string, number[]>();
  const isTurnAfter = (at: number, previous: number): boolean => {
    const phase = (at - previous) % intervalMs;
    return Math.min(phase, intervalMs - phase) <= SAME_INSTANT_MS && at !== previous;
  };
  const meter = new Meter((node, type, bytes, start, end) => {
    if (type !== "ping") return;
    const at = lab.world.now;
    const previous = rounds.get(node);
    const earlier = first.get(node) ?? [];
    if (previous !== undefined && !isTurnAfter(at, previous)) return;
    if (previous !== undefined || earlier.some((one) => isTurnAfter(at, one))) rounds.set(node, at);
    else first.set(node, [...earlier, at]);
    onProbe({ node, target: PING.decode(bytes, start, end).node, at }, lab);
  });
  const lab: LabCluster = new LabCluster({ ...parameters, seed, packets: meter });
  return lab;
}
