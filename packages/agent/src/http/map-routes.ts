/**
 * Maps over HTTP: values in JSON, changes as server-sent events.
 *
 *     GET    /v1/maps                     those that are open, sets and counters too
 *     GET    /v1/maps/:map                all keys with their values
 *     GET    /v1/maps/:map/changes        what is there, then what changes, as server-sent events
 *     GET    /v1/maps/:map/keys/:key      one value
 *     PUT    /v1/maps/:map/keys/:key      the body is the value; ?copies=1 waits until another node has it, ?copies=all for all; ?ttlMs= for a while
 *     DELETE /v1/maps/:map/keys/:key      ?copies= as above
 *
 * A write opens a map that is not open yet: with last-writer-wins, or with
 * ?conflict=observed-remove. Reading opens nothing.
 *
 * @module
 */
import type { HearsayNode, MapOptions, ReplicatedMap } from "hearsay";
import { checkStoreName, kindOf } from "hearsay/replication";
import * as z from "zod";
import { ApiError } from "./errors.ts";
import { EventStream } from "./event-stream.ts";
import { jsonValue } from "./json-value.ts";
import {
  entriesOf,
  entriesSchema,
  mapChangeSchema,
  mapsSchema,
  severalOf,
  valueSchema,
  writtenSchema,
} from "./map-json.ts";
import type { MapJson } from "./map-json.ts";
import { MapChanges } from "./map-changes.ts";
import { isMapOpen, mapExists } from "./opened-maps.ts";
import type { OpenedNode } from "./opened-maps.ts";
import { actionRoute, bytesRoute, eventsRoute, readingRoute } from "./route.ts";
import type { Route } from "./route.ts";
import type { StreamSlots } from "./stream-slots.ts";

/** What maps need of a node. */
export type MapNode = Pick<HearsayNode, "map"> & OpenedNode;

/** Bytes of one value of a map, in JSON. */
export const MAX_VALUE_BYTES = 65_536;

/** What becomes of writes at once in a map that this request opens; of one that is open, what it must be. */
const kindQuery = { conflict: z.enum(["last-writer-wins", "observed-remove"]).optional() };

/** Other nodes that are to have it before the answer comes. */
export const copiesQuery = {
  copies: z
    .union([z.literal("all"), z.coerce.number().int().min(0)], 'a whole number, or "all"')
    .default(0),
};

/** Time after which the value is deleted. */
export const ttlQuery = { ttlMs: z.coerce.number("a number of milliseconds").optional() };

const writeQuery = { ...kindQuery, ...copiesQuery };

export const OPEN_ERRORS = ["ERR_OPTION", "ERR_KIND", "ERR_QUEUE_FULL"] as const;

export const WRITE_ERRORS = [
  "ERR_OPTION",
  "ERR_KIND",
  "ERR_MESSAGE_TOO_LARGE",
  "ERR_QUEUE_FULL",
  "ERR_TIMEOUT",
] as const;

export function mapRoutes(node: MapNode, slots: StreamSlots): readonly Route[] {
  return [...readingRoutes(node, slots), ...writingRoutes(node)];
}

function readingRoutes(node: MapNode, slots: StreamSlots): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/maps",
      operation: "listMaps",
      summary: "the open maps",
      answer: mapsSchema,
      handle: () => ({ maps: node.maps() as MapJson[] }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/maps/{map}",
      operation: "getMap",
      summary: "all keys and values of a map",
      answer: entriesSchema,
      errors: OPEN_ERRORS,
      query: kindQuery,
      handle: async ({ params: { map }, query: { conflict } }) => {
        const open = await readyMap(node, map, conflict);
        return { map, entries: open === undefined ? [] : entriesOf(open) };
      },
    }),
    eventsRoute({
      method: "GET",
      path: "/v1/maps/{map}/changes",
      operation: "followMap",
      summary: "the content of a map, then its changes",
      events: mapChangeSchema,
      errors: [...OPEN_ERRORS, "ERR_TOO_MANY_STREAMS"],
      query: kindQuery,
      handle: ({ params: { map }, query: { conflict } }) => {
        const find = () => (isMapOpen(node, map) ? mapOf(node, map, conflict) : undefined);
        checkStoreName(kindOf(conflict ?? "last-writer-wins"), map);
        const release = slots.take();
        try {
          return new EventStream(new MapChanges(map, find), release);
        } catch (error) {
          release();
          throw error;
        }
      },
    }),
    readingRoute({
      method: "GET",
      path: "/v1/maps/{map}/keys/{key}",
      operation: "getKey",
      summary: "the value of a key",
      answer: valueSchema,
      errors: ["ERR_NOT_FOUND", "ERR_NOT_JSON", ...OPEN_ERRORS],
      query: kindQuery,
      handle: async ({ params: { map, key }, query: { conflict } }) => {
        const open = await readyMap(node, map, conflict);
        const value = open?.get(key);
        if (open !== undefined && value !== undefined) {
          return { map, key, value, ...severalOf(open.all(key)) };
        }
        const [quoted, of] = [JSON.stringify(key), JSON.stringify(map)];
        if (open?.has(key) !== true)
          throw new ApiError("ERR_NOT_FOUND", `no key ${quoted} in map ${of}`);
        const message = `the value of ${quoted} in map ${of} is no JSON: a program with another encoding has set it`;
        throw new ApiError("ERR_NOT_JSON", message);
      },
    }),
  ];
}

function writingRoutes(node: MapNode): readonly Route[] {
  return [
    bytesRoute({
      method: "PUT",
      path: "/v1/maps/{map}/keys/{key}",
      operation: "setKey",
      summary:
        "set a key to the JSON body; with copies, wait until this many other nodes, or all holders, have it; with ttlMs, for this time",
      bytes: "the value, in JSON",
      maxBytes: MAX_VALUE_BYTES,
      answer: writtenSchema,
      errors: ["ERR_BODY", ...WRITE_ERRORS],
      query: { ...writeQuery, ...ttlQuery },
      handle: async ({ params: { map, key }, body, query: { conflict, ...how } }) => {
        await mapOf(node, map, conflict).set(key, jsonValue(body), how);
        return { map, key, copies: how.copies };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/maps/{map}/keys/{key}",
      operation: "deleteKey",
      summary: "delete a key; copies as for PUT",
      answer: writtenSchema,
      errors: WRITE_ERRORS,
      query: writeQuery,
      handle: async ({ params: { map, key }, query: { conflict, copies } }) => {
        await mapOf(node, map, conflict).delete(key, { copies });
        return { map, key, copies };
      },
    }),
  ];
}

type Conflict = MapOptions<unknown>["conflict"];

function mapOf(node: MapNode, name: string, conflict: Conflict): ReplicatedMap {
  return node.map(name, conflict === undefined ? {} : { conflict });
}

/** A map that has just been opened waits for its snapshot and for another member's copy. */
async function readyMap(
  node: MapNode,
  name: string,
  conflict: Conflict,
): Promise<ReplicatedMap | undefined> {
  if (!(await mapExists(node, conflict ?? "last-writer-wins", name))) return undefined;
  const map = mapOf(node, name, conflict);
  await map.ready();
  return map;
}
