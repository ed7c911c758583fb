/**
 * The dashboard's routes for the maps, sets and counters that this node holds. These routes are not
 * part of the API.
 *
 *     GET /v1/dashboard/maps          their sizes; `/v1/maps` lists up to 1,000 replicas of each
 *     GET /v1/dashboard/maps/{map}    one page of keys with truncated values; never opens a map
 *
 * @module
 */
import type { HearsayNode, MapView } from "hearsay";
import * as z from "zod";
import { isBytes } from "hearsay/internal";
import { nextSchema } from "../../answers/maps.ts";
import { ApiError } from "../server/errors.ts";
import { Listing } from "../server/json-pieces.ts";
import { KeyPage, pageQuery } from "../routes/maps/key-pages.ts";
import { readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import { scanEntries } from "../routes/maps/scanned-entries.ts";

/** The maximum number of keys on one page of the dashboard's map browser. */
const MAX_BROWSED_KEYS = 12;
/** The maximum number of characters of a value that the dashboard shows. */
const MAX_BROWSED_VALUE = 4000;

/** The maximum number of other replicas of a map that the dashboard names. */
const MAX_NAMED_REPLICAS = 3;

const heldSchema = z.object({
  name: z.string(),
  kind: z.enum(["map", "set", "counter"]),
  keys: z.number(),
  bytes: z.number(),
  /** The number of replicas, including this node's replica. */
  copies: z.number(),
  /** Some of the other replicas, the spares first. */
  others: z.array(z.object({ name: z.string(), isSpare: z.boolean() })),
  /** The number of replicas that no program uses, including this node's replica. */
  spares: z.number(),
  /** Whether this node's replica is a spare, whose contents cannot be browsed. */
  isSpare: z.boolean(),
  isDurable: z.boolean().optional(),
});

export type HeldMapJson = z.output<typeof heldSchema>;

const browsedSchema = z.object({
  /**
   * `texts` holds a key's values as JSON. It is empty for an element of a set, and has several
   * values after a conflict. A counter has a single entry.
   */
  entries: z.array(z.object({ key: z.string(), texts: z.array(z.string()) })),
  next: nextSchema,
});

export type BrowsedJson = z.output<typeof browsedSchema>;

export type BrowsedNode = Pick<
  HearsayNode,
  "counter" | "heldMaps" | "local" | "map" | "set" | "spareReplicas"
>;

export function mapBrowserRoutes(node: BrowsedNode): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/dashboard/maps",
      operation: "listHeldMaps",
      role: "read",
      summary: "the sizes of the open maps and of the spare replicas",
      answer: z.object({ maps: z.array(heldSchema) }),
      handle: () => ({ maps: new Listing(sizesOf(node)) }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/dashboard/maps/{map}",
      operation: "browseMap",
      role: "read",
      summary: "a page of an open map",
      answer: browsedSchema,
      errors: ["ERR_NOT_FOUND", "ERR_DATABASE"],
      query: { prefix: pageQuery.prefix, after: pageQuery.after },
      handle: async ({ params: { map: name }, query }) => {
        const held = node.heldMaps().find((one) => one.name === name);
        if (held === undefined) {
          throw new ApiError(
            "ERR_NOT_FOUND",
            `no map ${JSON.stringify(name)} is open on this node`,
          );
        }
        const { kind } = held.view();
        if (kind === "counter") {
          return { entries: [{ key: name, texts: [`${node.counter(name).value}`] }] };
        }
        const map = kind === "set" ? undefined : node.map(name);
        if (map?.isPartial === true) {
          const { entries, next } = await scanEntries(map, { ...query, limit: MAX_BROWSED_KEYS });
          return {
            entries: entries.map(({ key, value }) => ({ key, texts: [shortJson(value)] })),
            next,
          };
        }
        const open = map ?? node.set(name);
        const page = new KeyPage(node, open, { ...query, limit: MAX_BROWSED_KEYS }, (key) => {
          if (!open.has(key)) return undefined;
          return { key, texts: (map?.unvalidated(key) ?? map?.all(key) ?? []).map(shortJson) };
        });
        return {
          entries: page.items,
          get next() {
            return page.next;
          },
        };
      },
    }),
  ];
}

function* sizesOf(node: BrowsedNode): Generator<HeldMapJson | undefined> {
  for (const held of node.heldMaps()) {
    if (held.isDestroyed) continue;
    yield heldJson(node, held.view(), false);
    // Computing a view costs much more than its short JSON suggests, so the listing may yield to
    // the event loop after each map.
    yield undefined;
  }
  for (const view of node.spareReplicas()?.views() ?? []) {
    yield heldJson(node, view, true);
    yield undefined;
  }
}

function heldJson(
  node: BrowsedNode,
  view: Pick<MapView, "name" | "kind" | "keys" | "bytes" | "holders" | "isDurable">,
  isSpare: boolean,
): HeldMapJson {
  const { name, kind, keys, bytes, holders, isDurable } = view;
  const keepers = new Set(isDurable === true ? [] : node.spareReplicas()?.keepersOf(view));
  const spares = holders.filter((holder) => keepers.has(holder));
  const others = [...new Set([...spares, ...holders])].slice(0, MAX_NAMED_REPLICAS);
  return {
    name,
    kind: kind === "set" || kind === "counter" ? kind : "map",
    keys,
    bytes,
    copies: holders.length + 1,
    others: others.map((other) => ({ name: other, isSpare: keepers.has(other) })),
    spares: spares.length + Number(isSpare),
    isSpare,
    isDurable,
  };
}

function shortJson(value: unknown): string {
  let text: string | undefined;
  try {
    text = isBytes(value) ? `(${value.length} bytes)` : JSON.stringify(value);
  } catch {
    // An application's own encoding may produce values that JSON cannot represent.
  }
  text ??= "(not JSON)";
  return text.length > MAX_BROWSED_VALUE ? `${text.slice(0, MAX_BROWSED_VALUE)} …` : text;
}
