/**
 * Applies `absentSince` to a running node.
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import type { Readiness } from "../../gossip/bootstrap/api/readiness.ts";
import { absentSince } from "../machine/absence.ts";
import type { NodeSubsystemHost } from "../running/running-node.ts";

/** A node that has learned no address from its seeds or its discovery may have missed any instance. */
export function absentSinceOf(
  { running }: Pick<NodeSubsystemHost, "running">,
  { coverage }: Pick<Readiness, "coverage">,
  now: Instant,
): number {
  if (running === undefined) return Infinity;
  const { cluster } = running.agreement;
  const hasNoList = cluster.instances.isExpected
    ? cluster.instances.latest === undefined
    : cluster.seeds.isUnresolved;
  return hasNoList && coverage !== "complete" ? -Infinity : absentSince(cluster, now);
}
