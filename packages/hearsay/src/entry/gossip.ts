/**
 * `hearsay/gossip`: a node with topics and a partial view, for clusters of thousands.
 * @module
 */
import { makeProcessGossip } from "../gossip/node/platform/process-gossip.ts";
import type { GossipNode } from "../gossip/node/api/gossip.ts";
import type { GossipOptions } from "../gossip/node/api/gossip-options.ts";
import type { Tenant } from "../core/kernel/index.ts";

export { HearsayError } from "../core/kernel/index.ts";
export type { GossipMapOptions, GossipMapsOptions } from "../gossip/node/api/gossip-map-options.ts";
export type { GossipMap } from "../gossip/node/api/gossip-map.ts";
export type { GossipOptions } from "../gossip/node/api/gossip-options.ts";
export type { GossipTopicOptions } from "../gossip/node/api/gossip-topics.ts";
export { GossipNode } from "../gossip/node/api/gossip.ts";
export type { GossipEvent, GossipStats } from "../gossip/node/api/gossip.ts";
export { bytesEncoding, jsonEncoding, textEncoding } from "../runtime/encoding/topic-encoding.ts";
export type { TenantContext } from "../runtime/options/tenant-context.ts";
export { defineMap, defineTopic } from "../runtime/schemas/definitions.ts";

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
