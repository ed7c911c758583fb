/**
 * Whether a node has joined its cluster and has loaded its maps.
 * @module
 */
import type { HearsayNode } from "hearsay";

/** Says why a node is not ready, or resolves with `undefined` if it is. */
export type ReadinessCheck = () => Promise<string | undefined>;

/** How long a check waits for the list of maps: half of the default timeout of Kubernetes' probes. */
const LISTING_MS = 500;

/**
 * Once the node is ready, it stays ready until it closes, so that a partition does not take it out
 * of service.
 * @param needsFullCopies whether the node may replace the last other replica of its maps, as an
 * agent does, and must therefore have room for all of their keys
 */
export function readinessOf(node: HearsayNode, needsFullCopies = false): ReadinessCheck {
  let [wasReady, isClosing] = [false, false];
  const close = (): void => void (isClosing = true);
  node.addLibraryHook("readiness", close, { drain: close });
  const isRunning = (): boolean => !isClosing && node.members().length > 0;
  const whyNotLoaded = async (): Promise<string | undefined> => {
    if ((node.readyBy ?? "alone") === "alone") return "has not joined its cluster";
    if (!(await node.hasOpenedAllMaps(LISTING_MS))) return "has not listed the maps of its cluster";
    const { maps, replicasBehind = [] } = node.stats();
    if (maps.loading > 0) return `has not loaded ${maps.loading} of its maps`;
    if (needsFullCopies && replicasBehind.some(({ reason }) => reason === "full"))
      return "has no room for a complete copy of its maps; give it as much memory as the other agents have";
    return undefined;
  };
  return async () => {
    const why = wasReady || !isRunning() ? undefined : await whyNotLoaded();
    if (!isRunning()) return "is not running";
    wasReady ||= why === undefined;
    return wasReady ? undefined : why;
  };
}
