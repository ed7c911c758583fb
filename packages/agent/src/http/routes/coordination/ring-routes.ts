/**
 * Rings over HTTP: which member owns a key.
 *
 *     GET    /v1/rings                    the open rings, and why a ring has lost its quorum
 *     PUT    /v1/rings/:ring              opens a ring until it is closed with DELETE
 *     POST   /v1/rings/:ring/hold         keeps a ring open while the client is connected,
 *                                         and sends an event whenever keys move
 *     GET    /v1/rings/:ring/owners/:key  the owner, and the members that are next in line
 *
 * @see docs/http-api.md
 * @module
 */
import type { Ring, RingHalt, RingView } from "hearsay";
import * as z from "zod";
import { failureSchema } from "../../../answers/errors.ts";
import { haltSchema, ownersSchema, ringsSchema } from "../../../answers/rings.ts";
import type { OwnersJson, RingJson } from "../../../answers/rings.ts";
import { openFeed, tooSlow } from "../../server/feed.ts";
import { checkPublicName, RING_QUERY, ringOptionsOf } from "./held-rings.ts";
import type { HeldRings, RingNode } from "./held-rings.ts";
import { actionRoute, eventsRoute, readingRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";
import type { StreamSlots } from "../../server/stream-slots.ts";

const ringEventSchema = z.lazy(() =>
  z.discriminatedUnion("type", [
    z.object({
      type: z.enum(["open", "moved"]),
      ring: z.string(),
      members: z.array(z.string()).describe("the members that can own keys"),
      hasOwners: z.boolean().describe("false while this agent must not act for any key"),
    }),
    failureSchema,
  ]),
);

const count = z
  .string()
  .regex(/^[1-9]\d{0,2}$/u, "a number from 1 to 999")
  .optional()
  .describe("number of members to return (default: 1)");

export function ringRoutes(node: RingNode, rings: HeldRings, slots: StreamSlots): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/rings",
      operation: "listRings",
      role: "read",
      summary: "the rings that are open on this agent, including those of jobs and locks",
      answer: ringsSchema,
      handle: () => ({ rings: node.rings().map(ringJson) }),
    }),
    actionRoute({
      method: "PUT",
      path: "/v1/rings/{ring}",
      operation: "openRing",
      role: "app",
      summary: "open a ring, so that this agent votes in it and owns keys",
      query: RING_QUERY,
      answer: z.object({ ring: z.string() }),
      errors: ["ERR_OPTION", "ERR_QUERY", "ERR_QUEUE_FULL"],
      handle: ({ params: { ring }, query }) => {
        checkPublicName(ring);
        node.openRings.open(ring, ringOptionsOf(query));
        return { ring };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/rings/{ring}",
      operation: "closeRing",
      role: "app",
      summary: "close a ring that no client holds",
      answer: z.object({ ring: z.string() }),
      errors: ["ERR_IN_USE", "ERR_NOT_FOUND"],
      handle: ({ params: { ring } }) => {
        rings.close(ring);
        return { ring };
      },
    }),
    eventsRoute({
      method: "POST",
      path: "/v1/rings/{ring}/hold",
      operation: "holdRing",
      role: "app",
      summary: "keep a ring open while connected, and receive an event when keys move",
      query: RING_QUERY,
      events: ringEventSchema,
      errors: ["ERR_OPTION", "ERR_QUERY", "ERR_QUEUE_FULL", "ERR_TOO_MANY_STREAMS"],
      handle: ({ params, query }) =>
        openFeed<z.input<typeof ringEventSchema>>(slots, (feed) => {
          const { ring, release } = rings.hold(params.ring, ringOptionsOf(query));
          feed.onEnd(release);
          node.openRings.workOnKeys(ring);
          const report = (type: "open" | "moved"): void => {
            if (feed.isFull) return feed.fail(tooSlow());
            const hasOwners = ring.refusal === undefined;
            feed.push({ type, ring: ring.name, members: ring.members, hasOwners });
          };
          report("open");
          feed.onEnd(ring.watch(() => report("moved")));
        }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/rings/{ring}/owners/{key}",
      operation: "getOwners",
      role: "read",
      summary:
        "the member that owns a key; chosen among all members if no member has the ring open",
      query: { count },
      answer: ownersSchema,
      errors: ["ERR_NO_OWNER", "ERR_QUERY", "ERR_STATE"],
      handle: ({ params: { ring, key }, query }) =>
        ownersJson(node.openRings.named(ring), key, Number(query.count ?? 1)),
    }),
  ];
}

export function haltJson(halt: RingHalt | undefined): z.input<typeof haltSchema> {
  if (halt === undefined) return null;
  const { why, words, cure, missing, forMs } = halt;
  return { why, words, cure, missing: [...missing], forMs: Math.round(forMs) };
}

export function ringJson({ name, policy, coordinator, voters, halt }: RingView): RingJson {
  return {
    name,
    policy,
    coordinator: coordinator ?? null,
    voters: [...voters],
    halt: haltJson(halt),
  };
}

function ownersJson(ring: Ring, key: string, max: number): OwnersJson {
  return { key, owner: ring.owner(key), owners: ring.owners(key, max), isMine: ring.isMine(key) };
}
