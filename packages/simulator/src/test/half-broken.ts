/**
 * The partial failures of one member, for tests.
 * @module
 */
import { way } from "../network/place.ts";
import type { VirtualCluster } from "../programs/virtual-cluster.ts";

export const AILMENTS = ["flapping", "outgoing loss", "incoming loss", "blocked"] as const;

/** Makes a member half-broken, and returns a function that ends the failure. */
export function afflict(
  cluster: VirtualCluster,
  ailment: (typeof AILMENTS)[number],
  sick: string,
  others: readonly string[],
): () => void {
  if (ailment === "blocked") return repeat(cluster, 1000, () => cluster.pause(sick, 500));
  if (ailment === "flapping") {
    return repeat(cluster, 20_000, () => {
      cluster.partition([sick], others);
      cluster.setTimeout(() => cluster.repair(), 10_000);
    });
  }
  const links = ailment === "outgoing loss" ? way([sick], others) : way(others, [sick]);
  cluster.links.setLoss(0.8, links);
  return () => cluster.links.setLoss(0, links);
}

function repeat(cluster: VirtualCluster, periodMs: number, step: () => void): () => void {
  let cancel: () => void;
  const run = (): void => {
    step();
    cancel = cluster.setTimeout(run, periodMs);
  };
  run();
  return () => cancel();
}
