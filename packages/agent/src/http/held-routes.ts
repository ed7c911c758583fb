/**
 * The routes by which programs in other languages use rings, jobs, locks, requests, presence and Serf's events.
 *
 * Their schemas of answers are lazy: only the OpenAPI document reads them, and an idle agent should not pay for them.
 * @module
 */
import { MAX_HELD_STREAMS } from "./feed.ts";
import { HeldRings } from "./held-rings.ts";
import type { RingNode } from "./held-rings.ts";
import { jobRoutes } from "./job-routes.ts";
import type { JobNode } from "./job-routes.ts";
import { presenceRoutes } from "./presence-routes.ts";
import type { PresenceNode } from "./presence-routes.ts";
import { requestRoutes } from "./request-routes.ts";
import type { RequestNode } from "./request-routes.ts";
import { ringRoutes } from "./ring-routes.ts";
import type { Route } from "./route.ts";
import { serfNoticeRoutes } from "./serf-notice-routes.ts";
import type { SerfNode } from "./serf-routes.ts";
import { StreamSlots } from "./stream-slots.ts";
import { workRoute } from "./work-routes.ts";
import type { WorkNode } from "./work-routes.ts";

export type HeldNode = WorkNode & RingNode & JobNode & RequestNode & PresenceNode & SerfNode;

/** @param slots for streams that only read. Those that hold something have their own, so that readers cannot block a job. */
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
