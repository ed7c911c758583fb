/**
 * Whether a node has joined its cluster and has loaded its maps.
 * @module
 */
import type { HearsayNode } from "hearsay";

/**
 * Returns a function that says why the node is not ready. Once the node is ready, it stays ready
 * until it closes, so that a partition does not take it out of service.
 */
export function readinessOf(node: HearsayNode): () => string | undefined {
  let [wasReady, isClosing] = [false, false];
  const close = (): void => void (isClosing = true);
  node.addLibraryHook("readiness", close, { drain: close });
  return () => {
    if (isClosing || node.members().length === 0) return "is not running";
    if (wasReady) return undefined;
    if ((node.readyBy ?? "alone") === "alone") return "has not joined its cluster";
    const { loading } = node.stats().maps;
    wasReady = loading === 0;
    return wasReady ? undefined : `has not loaded ${loading} of its maps`;
  };
}
