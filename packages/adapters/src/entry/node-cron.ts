/**
 * `@hearsay/adapters/node-cron`: scheduled tasks that run on one of several instances, without
 * Redis.
 *
 * @example
 * ```ts
 * import { createCoordinator } from "@hearsay/adapters/node-cron";
 * import cron from "node-cron";
 *
 * cron.setRunCoordinator(createCoordinator());
 * cron.schedule("0 3 * * *", sendReport, { name: "report", distributed: true });
 * ```
 * @module
 */
import { installedVersion } from "../node/installed-version.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { requireVersion } from "../node/versions.ts";
import { Coordinator, COORDINATOR_OPTIONS } from "../node-cron/coordinator.ts";
import type { CoordinatorOptions } from "../node-cron/coordinator.ts";

export type { NodeOrOptions } from "../node/program-node.ts";
export { Coordinator } from "../node-cron/coordinator.ts";
export type { CoordinatorOptions } from "../node-cron/coordinator.ts";

// Versions before 4.4.0 ignore the options `distributed` and `runCoordinator`, so every instance
// would run every task.
requireVersion("node-cron", installedVersion("node-cron"), "4.4.0");

/**
 * Creates a coordinator for node-cron's `setRunCoordinator`, or for the task option
 * `runCoordinator`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`, also for a second coordinator with the same key on one node
 */
export function createCoordinator(
  node?: NodeOrOptions,
  options: CoordinatorOptions = {},
): Coordinator {
  COORDINATOR_OPTIONS.resolve(options);
  return new Coordinator(programNode(node), options);
}
