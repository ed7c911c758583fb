import type { ManagedNode } from "../../host/managed-node.ts";

/** A node that has unfinished hooks until the test reports that it has stopped. */
export function busyNode(close: () => void): ManagedNode {
  return {
    closeTimeoutMs: 8000,
    hasDatabase: false,
    hasProgramHooks: () => true,
    runProgramHooks() {},
    drain() {},
    unfinished: () => "its shutdown",
    endPeriod: () => ({ hasNewWait: false, hasLastingWait: false }),
    unref() {},
    close,
  };
}
