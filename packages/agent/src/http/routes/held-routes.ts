/**
 * The routes by which programs in other languages use rings, jobs, locks, requests, presence and
 * Serf's events.
 *
 * Their response schemas are built lazily, because only the OpenAPI document reads them and an idle
 * agent should not pay for them.
 * @module
 */
import { MAX_HELD_STREAMS } from "../server/feed.ts";
import { HeldRings } from "./coordination/held-rings.ts";
import type { RingNode } from "./coordination/held-rings.ts";
import { jobRoutes } from "./coordination/job-routes.ts";
import type { JobNode } from "./coordination/job-routes.ts";
import { presenceRoutes } from "./presence-routes.ts";
import type { PresenceNode } from "./presence-routes.ts";
import { requestRoutes } from "./request-routes.ts";
import type { RequestNode } from "./request-routes.ts";
import { ringRoutes } from "./coordination/ring-routes.ts";
import type { Route } from "../server/route.ts";
import { serfNoticeRoutes } from "./serf-notice-routes.ts";
import type { SerfNode } from "./serf-routes.ts";
import { StreamSlots } from "../server/stream-slots.ts";
import { workRoute } from "./coordination/work-routes.ts";
import type { WorkNode } from "./coordination/work-routes.ts";

export type HeldNode = WorkNode & RingNode & JobNode & RequestNode & PresenceNode & SerfNode;

/**
 * @param slots the slots for streams that only read. Streams that hold a resource have separate
 * slots, so that readers cannot block a job.
 */
export function heldRoutes(node: HeldNode, slots: StreamSlots): readonly Route[] {
  const held = new StreamSlots(MAX_HELD_STREAMS);
  const rings = new HeldRings(node);
  return [
    ...serfNoticeRoutes(node, slots),
    ...ringRoutes(node, rings, held),
    ...jobRoutes(node, rings, held),
    workRoute(node),
    ...requestRoutes(node, held),
    ...presenceRoutes(node, slots, held),
  ];
}
