/**
 * Whether a node has joined its cluster and has loaded its maps.
 * @module
 */
import type { HearsayNode } from "hearsay";

/** Says why the node is not ready. Once it was, it stays so until it closes: a partition is no reason to be taken out of service, too. */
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
