/**
 * Presence over HTTP. An entry lasts while its client is connected.
 *
 *     GET  /v1/presence/:room              the keys that are present, in pages
 *     GET  /v1/presence/:room/changes      streams all present keys, and then the changes
 *     POST /v1/presence/:room/keys/:key    makes a key present
 *     PUT  /v1/tracked/:id                 replaces the metadata of an entry
 *
 * @see docs/http-api.md
 * @module
 */
import { randomUUID } from "node:crypto";
import { HearsayError } from "hearsay";
import type { HearsayNode, Presence, Present, Tracked } from "hearsay";
import * as z from "zod";
import { roomChangeSchema, roomSchema } from "../../answers/presence.ts";
import type { RoomChangeJson, RoomJson } from "../../answers/presence.ts";
import { ApiError } from "../server/errors.ts";
import { openFeed, tooSlow } from "../server/feed.ts";
import type { Feed } from "../server/feed.ts";
import { jsonValue } from "../server/json-value.ts";
import { bytesRoute, eventsRoute, readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { StreamSlots } from "../server/stream-slots.ts";
import { withBody } from "../server/with-body.ts";

export type PresenceNode = Pick<HearsayNode, "presence">;

/**
 * The maximum number of keys of a presence room in one response. Further keys are on the next page.
 * Together with `PAGE_CHARS`, the limit lets one event-loop iteration generate a page.
 */
const MAX_PRESENT_KEYS = 1000;
/** A page ends once it exceeds this many characters. */
const PAGE_CHARS = 128 * 1024;
/**
 * How long a listing waits for the entries of other members. It equals the default request timeout.
 */
const READY_MS = 10_000;

/** The size limit matches the library's `MAX_META_LENGTH`. */
const META = {
  bytes: "the metadata of the entry: a JSON value, or an empty body",
  maxBytes: 16 * 1024,
};

const trackedSchema = z.lazy(() =>
  z.object({
    type: z.literal("tracked"),
    id: z.string().describe("the id for /v1/tracked/{id}"),
  }),
);

const limit = z
  .string()
  .regex(/^(?:[1-9]\d{0,2}|1000)$/u, `a number from 1 to ${MAX_PRESENT_KEYS}`)
  .optional();

export function presenceRoutes(
  node: PresenceNode,
  slots: StreamSlots,
  heldSlots: StreamSlots,
): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/presence/{room}",
      operation: "listPresent",
      role: "read",
      summary: "the keys that are present in a room, in order",
      query: { limit, after: z.string().optional().describe("`next` from the previous page") },
      answer: roomSchema,
      errors: ["ERR_OPTION", "ERR_QUERY", "ERR_STATE", "ERR_TIMEOUT"],
      handle: async ({ params, query }) => {
        const room = node.presence(params.room);
        await waitUntilReady(room);
        const maxKeys = Number(query.limit ?? MAX_PRESENT_KEYS);
        const keys = Iterator.from(room.keys(query.after))
          .take(maxKeys + 1)
          .toArray();
        const left = new Set(keys);
        const present = takePage(room, left, maxKeys);
        return { present, next: left.size === 0 ? undefined : keys[keys.length - left.size - 1] };
      },
    }),
    eventsRoute({
      method: "GET",
      path: "/v1/presence/{room}/changes",
      operation: "followPresence",
      role: "read",
      summary: "stream the keys that are present in a room, and then the changes",
      events: roomChangeSchema,
      errors: ["ERR_OPTION", "ERR_STATE", "ERR_TOO_MANY_STREAMS"],
      handle: ({ params: { room } }) =>
        openFeed<RoomChangeJson>(slots, (feed) => feed.openWith(follow(node.presence(room), feed))),
    }),
    ...trackingRoutes(node, heldSlots),
  ];
}

function trackingRoutes(node: PresenceNode, slots: StreamSlots): readonly Route[] {
  const tracked = new Map<string, Tracked>();
  return [
    withBody(META, (body) =>
      eventsRoute({
        method: "POST",
        path: "/v1/presence/{room}/keys/{key}",
        operation: "track",
        role: "app",
        summary: "make a key present in a room while connected",
        events: trackedSchema,
        errors: ["ERR_OPTION", "ERR_QUEUE_FULL", "ERR_STATE", "ERR_TOO_MANY_STREAMS"],
        handle: ({ params: { room, key } }) =>
          openFeed<z.input<typeof trackedSchema>>(slots, (feed) => {
            const entry = node.presence(room).track(key, metaOf(body));
            const id = randomUUID();
            tracked.set(id, entry);
            feed.onEnd(() => {
              tracked.delete(id);
              entry.untrack();
            });
            feed.push({ type: "tracked", id });
          }),
      }),
    ),
    bytesRoute({
      method: "PUT",
      path: "/v1/tracked/{id}",
      operation: "updateTracked",
      role: "app",
      summary: "replace the metadata of a presence entry",
      ...META,
      answer: z.object({ id: z.string() }),
      errors: ["ERR_NOT_FOUND", "ERR_QUEUE_FULL"],
      handle: ({ params: { id }, body }) => {
        const entry = tracked.get(id);
        if (entry === undefined) {
          throw new ApiError("ERR_NOT_FOUND", "no connected client has an entry with this id");
        }
        entry.update(metaOf(body));
        return { id };
      },
    }),
  ];
}

/**
 * Lists a large room in pages, and then streams its changes. Changes to a key that has not been
 * listed yet are skipped, because the key's page will have its current value.
 */
async function* follow(
  room: Presence,
  feed: Feed<RoomChangeJson>,
): AsyncGenerator<RoomChangeJson, void> {
  try {
    await waitUntilReady(room);
  } catch (error) {
    return feed.fail(error);
  }
  const unlisted = new Set(room.keys());
  const listed = (all: readonly Present[]) =>
    all.filter(({ key }) => !unlisted.has(key)).map(presentJson);
  const unwatch = room.watch((diff) => {
    if (feed.isFull) return feed.fail(tooSlow());
    const [joins, leaves, updates] = [
      listed(diff.joins),
      listed(diff.leaves),
      listed(diff.updates),
    ];
    if (joins.length + leaves.length + updates.length === 0) return;
    feed.push({ type: "diff", joins, leaves, updates });
  });
  feed.onEnd(unwatch);
  for (;;) {
    const present = takePage(room, unlisted, MAX_PRESENT_KEYS);
    yield { type: "present", present, isLast: unlisted.size === 0 };
    if (unlisted.size === 0) return;
  }
}

/** @throws HearsayError `ERR_TIMEOUT`, `ERR_STATE` */
async function waitUntilReady(room: Presence): Promise<void> {
  const signal = AbortSignal.timeout(READY_MS);
  try {
    await room.ready({ signal });
  } catch (error) {
    if (!signal.aborted) throw error;
    const message = `not all members have sent their entries within ${READY_MS} ms; try again`;
    throw new HearsayError("ERR_TIMEOUT", message);
  }
}

/** Builds one page, and removes the page's keys from `keys`. */
function takePage(room: Presence, keys: Set<string>, maxKeys: number): RoomJson["present"] {
  const page: RoomJson["present"] = [];
  let chars = 0;
  for (const key of keys) {
    keys.delete(key);
    const present = room.get(key);
    if (present === undefined) continue;
    chars += JSON.stringify(present).length;
    if (page.push(presentJson(present)) === maxKeys || chars > PAGE_CHARS) break;
  }
  return page;
}

function presentJson({ key, metas }: Present): RoomJson["present"][number] {
  return { key, metas: metas.map((meta) => meta ?? null) };
}

function metaOf(body: Uint8Array): unknown {
  return body.length === 0 ? undefined : jsonValue(body);
}
