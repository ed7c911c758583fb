/**
 * The discovery providers of a deployment. Each kind differs in which instances it lists, and when.
 * @module
 */
import type { Discovery } from "../../../hearsay/src/core/kernel/index.ts";
import type { VirtualCluster } from "../programs/index.ts";
import type { DeploymentSettings } from "./deployment-options.ts";
import type { Instance } from "./instance.ts";

/** The lag of the `late` provider. It is just under the 5 s of lag that a node tolerates. */
const LAG_MS = 4000;
/** The time for which CoreDNS caches an answer in Kubernetes. */
const STALE_MS = 30_000;
const OUTAGE_MS = 10_000;

/**
 * Creates the discovery provider for the instance `requester`. `instances` contains all instances
 * that have started so far.
 */
export function providerFor(
  { discovery: kind, reportsExits }: DeploymentSettings,
  requester: Instance,
  instances: readonly Instance[],
  cluster: Pick<VirtualCluster, "now" | "random" | "links">,
): Discovery {
  const list = (addedAfterMs: number, removedAfterMs: number): string[] => {
    const now = cluster.now();
    const listed = instances.filter(({ address, startedAt, exitedAt }) => {
      return address !== "" && startedAt + addedAfterMs <= now && now < exitedAt + removedAfterMs;
    });
    return listed.map(({ address }) => address);
  };
  const fail = (): Promise<never> => {
    const hangs = cluster.random() < 0.5;
    return hangs ? new Promise(() => {}) : Promise.reject(new Error("the provider is unavailable"));
  };
  const finders: Record<typeof kind, Discovery["find"]> = {
    prompt: () => list(0, 0),
    late: () => list(LAG_MS, LAG_MS),
    stale: () => list(0, STALE_MS),
    failing: () => (cluster.now() < requester.startedAt + OUTAGE_MS ? fail() : list(0, 0)),
  };
  const listing = {
    name: "the virtual deployment",
    isRegistry: kind === "prompt",
    listsAll: true,
    find: finders[kind],
  };
  if (!reportsExits) return listing;
  return {
    ...listing,
    isExact: true,
    describeProcess: () => requester.process,
    hasExited: (description) => {
      if (kind === "failing" && cluster.now() < requester.startedAt + OUTAGE_MS) return fail();
      const lagMs = kind === "late" ? LAG_MS : 0;
      return instances.some((instance) => {
        const hasExited = (instance.exitOf(description) ?? Infinity) + lagMs <= cluster.now();
        return hasExited && cluster.links.connects(requester.name, instance.name);
      });
    },
  };
}
