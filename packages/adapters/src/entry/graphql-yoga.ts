/**
 * `@hearsay/adapters/graphql-yoga`: events reach the subscriptions of all instances of GraphQL
 * Yoga, without Redis.
 *
 * @example
 * ```ts
 * import { createEventTarget } from "@hearsay/adapters/graphql-yoga";
 * import { createPubSub } from "graphql-yoga";
 *
 * const pubSub = createPubSub({ eventTarget: createEventTarget() });
 * ```
 * @module
 */
import { HearsayEventTarget } from "../graphql/event-target.ts";
import type { EventTargetOptions } from "../graphql/event-target.ts";
import { installedVersion } from "../node/installed-version.ts";
import type { NodeOrOptions } from "../node/program-node.ts";
import { requireVersion } from "../node/versions.ts";

export type { EventTargetOptions, HearsayEventTarget } from "../graphql/event-target.ts";
export type { NodeOrOptions } from "../node/program-node.ts";

// Before graphql-yoga 5.2.0, a subscription that ends with an error crashes the process.
requireVersion("graphql-yoga", installedVersion("graphql-yoga"), "5.2.0");

/**
 * Creates an event target for the option `eventTarget` of Yoga's `createPubSub`.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createEventTarget(
  node?: NodeOrOptions,
  options: EventTargetOptions = {},
): HearsayEventTarget {
  return new HearsayEventTarget(node, options);
}
