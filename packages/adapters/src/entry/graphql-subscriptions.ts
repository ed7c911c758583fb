/**
 * `@hearsay/adapters/graphql-subscriptions`: events reach the GraphQL subscriptions of all
 * instances, without Redis.
 *
 * @example
 * ```ts
 * import { createPubSub } from "@hearsay/adapters/graphql-subscriptions";
 *
 * const pubsub = createPubSub();
 * const postAdded = { subscribe: () => pubsub.asyncIterableIterator("POST_ADDED") };
 * await pubsub.publish("POST_ADDED", { postAdded: { title: "Tea" } });
 * ```
 * @module
 */
import { HearsayPubSub } from "../graphql/pub-sub.ts";
import type { PubSubOptions } from "../graphql/pub-sub.ts";
import type { NodeOrOptions } from "../node/program-node.ts";

export type { HearsayPubSub, PubSubOptions } from "../graphql/pub-sub.ts";
export type { NodeOrOptions } from "../node/program-node.ts";

/**
 * Creates a `PubSubEngine` for graphql-subscriptions 2 and 3.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @throws HearsayError `ERR_OPTION`
 */
export function createPubSub(node?: NodeOrOptions, options: PubSubOptions = {}): HearsayPubSub {
  return new HearsayPubSub(node, options);
}
