/**
 * `hearsay/gossip`: a node with topics and a partial view, for clusters of thousands.
 * @module
 */
import { makeProcessGossip } from "../platform/process-gossip.ts";
import type { GossipNode, GossipOptions } from "../api/index.ts";
import type { Tenant } from "../core/kernel/index.ts";

/** @tier stable */
export {
  bytesEncoding,
  defineTopic,
  GossipNode,
  jsonEncoding,
  textEncoding,
} from "../api/index.ts";
export type {
  GossipEvent,
  GossipOptions,
  GossipStats,
  GossipTopicOptions,
  TenantContext,
  TopicMessage,
} from "../api/index.ts";
export { HearsayError } from "../core/kernel/index.ts";

/**
 * Creates a node that gossips with a few peers and keeps no member list; see docs/gossip.md. The
 * options are validated immediately, but no socket opens before `start`.
 * @throws HearsayError `ERR_OPTION` or `ERR_KEY`
 */
export function createGossip<const Tenants extends readonly Tenant[] = []>(
  options: GossipOptions<Tenants> = {},
): GossipNode<Tenants> {
  return makeProcessGossip(options);
}
