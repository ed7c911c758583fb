/**
 * Maps over HTTP: values in JSON, changes as server-sent events.
 *
 *     GET /v1/maps                the open maps, including sets and counters
 *     GET /v1/maps/:map           the sorted entries; ?prefix= filters, ?limit= and ?after= page
 *     PUT /v1/maps/:map           opens the map; with ?policy=, this agent votes on its updates
 *     DELETE /v1/maps/:map        destroys the map
 *     GET /v1/maps/:map/changes   the current entries, then each change; ?prefix= filters
 *
 * A write opens a map that is not open yet, as last-writer-wins unless the request has
 * ?conflict=observed-remove. A read never opens a map.
 *
 * @module
 */
import { checkStoreName, kindOf } from "hearsay/internal";
import * as z from "zod";
import {
  destroyedSchema,
  entriesSchema,
  mapChangeSchema,
  mapsSchema,
} from "../../../answers/maps.ts";
import type { MapJson } from "../../../answers/maps.ts";
import { EventStream } from "../../server/event-stream.ts";
import { pageQuery } from "./key-pages.ts";
import { entriesOf } from "./map-json.ts";
import { mapBackupRoutes } from "./map-backup-routes.ts";
import type { BackupNode } from "./map-backup-routes.ts";
import { MapChanges } from "./map-changes.ts";
import { mapKeyRoutes } from "./map-key-routes.ts";
import { kindQuery, OPEN_ERRORS, policyQuery } from "./map-queries.ts";
import { isMapOpen, listedMaps, mapOf, readyMap } from "./opened-maps.ts";
import type { ListingNode } from "./opened-maps.ts";
import { actionRoute, eventsRoute, readingRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";
import { scanEntries } from "./scanned-entries.ts";
import type { StreamSlots } from "../../server/stream-slots.ts";

export function mapRoutes(node: BackupNode & ListingNode, slots: StreamSlots): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/maps",
      operation: "listMaps",
      role: "read",
      summary: "the open maps",
      answer: mapsSchema,
      handle: () => ({ maps: listedMaps(node) as MapJson[] }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/maps/{map}",
      operation: "getMap",
      role: "read",
      summary: "list the entries of a map, sorted by key; supports a prefix and pagination",
      answer: entriesSchema,
      errors: [...OPEN_ERRORS, "ERR_DATABASE", "ERR_MESSAGE_TOO_LARGE"],
      query: { ...kindQuery, ...pageQuery },
      handle: async ({ params: { map }, query: { conflict, ...which } }) => {
        const open = await readyMap(node, map, conflict);
        if (open === undefined) return { map, entries: [] };
        if (open.isPartial) return { map, ...(await scanEntries(open, which)) };
        const page = entriesOf(node, open, which);
        return {
          map,
          entries: page.items,
          get next() {
            return page.next;
          },
        };
      },
    }),
    actionRoute({
      method: "PUT",
      path: "/v1/maps/{map}",
      operation: "openMap",
      role: "app",
      summary: "open a map; with a policy, this agent votes on its updates from now on",
      answer: z.object({ map: z.string() }),
      errors: [...OPEN_ERRORS, "ERR_STATE"],
      query: { ...kindQuery, ...policyQuery },
      handle: ({ params: { map }, query: { conflict, policy } }) => {
        return { map: mapOf(node, map, conflict, policy).name };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/maps/{map}",
      operation: "destroyMap",
      role: "app",
      summary: "remove a map from the whole cluster; its name can be used again",
      answer: destroyedSchema,
      errors: [...OPEN_ERRORS, "ERR_STATE", "ERR_TIMEOUT", "ERR_DATABASE", "ERR_MESSAGE_TOO_LARGE"],
      query: kindQuery,
      handle: async ({ params: { map }, query: { conflict } }) => {
        // Open even an unknown map, because an unreachable member or the database may have it.
        const open = (await readyMap(node, map, conflict)) ?? mapOf(node, map, conflict);
        await open.destroy();
        return { name: map };
      },
    }),
    eventsRoute({
      method: "GET",
      path: "/v1/maps/{map}/changes",
      operation: "followMap",
      role: "read",
      summary: "stream the content of a map, and then its changes",
      events: mapChangeSchema,
      errors: [...OPEN_ERRORS, "ERR_TOO_MANY_STREAMS"],
      query: { ...kindQuery, prefix: pageQuery.prefix },
      handle: ({ params: { map }, query: { conflict, prefix = "" } }) => {
        const find = () => (isMapOpen(node, map) ? mapOf(node, map, conflict) : undefined);
        checkStoreName(kindOf(conflict ?? "last-writer-wins"), map);
        const release = slots.take();
        try {
          return new EventStream(new MapChanges(node, map, prefix, find), release);
        } catch (error) {
          release();
          throw error;
        }
      },
    }),
    ...mapKeyRoutes(node),
    ...mapBackupRoutes(node),
  ];
}
