/**
 * Connects a gossip node to the automatic shutdown and the exit of its process.
 * @see docs/advanced/shutdown.md
 * @module
 */
import type { ManagedNode } from "../../../runtime/host/managed-node.ts";
import { noop } from "../../../runtime/noop.ts";
import type { RunningGossip } from "./running-gossip.ts";

interface WatchedGossip {
  close(timeoutMs: number): Promise<void>;
  sendBatches(): void;
  readonly handOverData: () => void;
}

/** Returns the function that the node calls when it has stopped. */
export function watchProcess(node: RunningGossip, gossip: WatchedGossip): () => void {
  const { options, ports, driver, machine, troubles } = node;
  const { closeOnSignals, closeTimeoutMs, logger } = options;
  // A gossip node has no hooks, roles or database, and only a shared node drains until it is idle.
  const managed: ManagedNode = {
    closeTimeoutMs,
    hasDatabase: false,
    hasProgramHooks: () => false,
    runProgramHooks: noop,
    drain: gossip.handOverData,
    handOverData: gossip.handOverData,
    unfinished: () => "its shutdown",
    endPeriod: () => ({ hasNewWait: false, hasLastingWait: false }),
    unref: noop,
    close: (timeoutMs, stopServers) => {
      logger.info({ name: options.name ?? machine.address }, "node closes at a signal");
      // The node has no adapters, so a server that starts to listen meanwhile is stopped at once.
      void stopServers?.();
      gossip.close(timeoutMs).catch((error: Error) => troubles.report(error));
    },
  };
  const unwatchSignals =
    closeOnSignals === false ? undefined : ports.onSignal?.(managed, closeOnSignals === undefined);
  const unwatchExit = ports.onExit?.(() => {
    gossip.sendBatches();
    driver.flushAtExit();
  });
  return () => {
    unwatchExit?.();
    unwatchSignals?.();
  };
}
