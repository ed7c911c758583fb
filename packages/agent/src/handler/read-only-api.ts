/**
 * The read-only part of the agent's API, served for a node that is embedded in an application.
 * @module
 */
import { HearsayError } from "hearsay";
import type { EventBuffer, HearsayNode, ReplicatedMap } from "hearsay";
import * as z from "zod";
import { createApi, dispatcherOf } from "../http/api.ts";
import type { ApiNode } from "../http/api.ts";
import { mapBrowserRoutes } from "../http/dashboard/dashboard-maps.ts";
import { statusRoutes } from "../http/dashboard/dashboard-status.ts";
import { ApiError, errorAnswer } from "../http/server/errors.ts";
import { jsonAnswer } from "../http/server/exchange.ts";
import type { Answer, ApiRequest } from "../http/server/exchange.ts";
import { Listing } from "../http/server/json-pieces.ts";
import { readinessOf } from "../http/routes/node-readiness.ts";
import { readingRoute } from "../http/server/route.ts";
import type { Route } from "../http/server/route.ts";
import { scanEntries } from "../http/routes/maps/scanned-entries.ts";
import { pageRoutes } from "../page/page-routes.ts";

/**
 * The routes that have no side effects. The agent's other routes write, or open the map or topic
 * that they name. The two POST routes are safe: an examination only pings, and a view request only
 * reads.
 */
const READING =
  /^(?:(?:GET|HEAD) \/(?:page\/[^/]+|health|ready|metrics|v1\/(?:self|stats|history|events|maps|dashboard\/(?:maps|status|doctor|report|halts)|topics|jobs|rings|work|members(?:\/[^/]+(?:\/explain)?)?))?|POST \/v1\/(?:examination|members\/[^/]+\/view))$/u;
/**
 * Replaces the message of a validation error, because schemas quote the values that they reject.
 */
const UNQUOTED = "a value does not match its schema; the program's trouble event has the details";
/** The maximum number of entries of a map that `createHandler` shows. */
const MAX_SHOWN_ENTRIES = 1000;

export function readOnlyApi(
  node: HearsayNode,
  showValues: boolean,
): (request: ApiRequest) => Promise<Answer> {
  const api = createApi(observed(node, showValues), {
    access: { isGuarded: true },
    whyNotReady: readinessOf(node),
    routes: [
      ...pageRoutes(showValues ? "program" : "program-without-values"),
      ...statusRoutes(node),
      ...mapBrowserRoutes(node),
    ],
  });
  const values = dispatcherOf([valuesRoute(node), ...mapBrowserRoutes(node)], {
    access: { isGuarded: true },
  });
  return async (request) => {
    const [path = ""] = request.url.split("?");
    const asked = `${request.method} ${path}`;
    const [, map] = /^GET \/v1\/(?:dashboard\/)?maps\/([^/]+)$/u.exec(asked) ?? [];
    try {
      if (READING.test(asked)) return await api.handle(request);
      if (map !== undefined && showValues) return await values(request);
      const why = map === undefined ? "it is read-only" : "values are hidden without `showValues`";
      throw new ApiError("ERR_NOT_FOUND", `no route ${asked} in createHandler: ${why}`);
    } catch (error) {
      const { status, body } = errorAnswer(error);
      return jsonAnswer(body, status);
    }
  };
}

/**
 * Wraps the node so that the API reads its events passively, and does not count as one of the
 * application's listeners.
 */
function observed(node: HearsayNode, showValues: boolean): ApiNode {
  async function* shown(events: ReturnType<HearsayNode["events"]>): AsyncIterable<unknown> {
    for await (const event of events) {
      const isQuoting = event.type === "trouble" && event.error.code === "ERR_INVALID";
      if (showValues) yield event;
      else if (isQuoting) yield { ...event, error: new HearsayError("ERR_INVALID", UNQUOTED) };
      else if (!("payload" in event)) yield event;
    }
  }
  const events = (buffer?: Partial<EventBuffer>): AsyncIterable<unknown> =>
    shown(node.events(buffer, { isPassive: true }));
  return new Proxy(node, {
    get(_, key) {
      const value: unknown = key === "events" ? events : Reflect.get(node, key);
      return typeof value === "function" ? value.bind(node) : value;
    },
  });
}

/** The route that reads an open map, set or counter. It never opens a new map. */
function valuesRoute(node: HearsayNode): Route {
  return readingRoute({
    method: "GET",
    path: "/v1/maps/{map}",
    operation: "getValues",
    role: "read",
    summary: "the first entries of a map or set, or the value of a counter",
    answer: z.unknown(),
    handle: async ({ params: { map: name } }) => {
      const view = node.maps().find((one) => one.name === name);
      if (view === undefined)
        throw new ApiError("ERR_NOT_FOUND", `no map ${name} is open on this node`);
      const { kind, keys } = view;
      if (kind === "counter") return { name, kind, value: node.counter(name).value };
      if (kind !== "set" && node.map(name).isPartial) {
        const { entries } = await scanEntries(node.map(name), { limit: MAX_SHOWN_ENTRIES });
        return { name, kind, keys, entries: entries.map(({ key, value }) => [key, value]) };
      }
      const entries = firstOf(kind === "set" ? node.set(name) : entriesOf(node.map(name)));
      return { name, kind, keys, entries: new Listing(entries) };
    },
  });
}

function* entriesOf(map: ReplicatedMap<unknown>): Generator<unknown> {
  for (const key of map.keys()) {
    const [value] = map.unvalidated(key) ?? [map.get(key)];
    if (value !== undefined) yield [key, value];
  }
}

function* firstOf(entries: Iterable<unknown>): Generator<unknown> {
  let left = MAX_SHOWN_ENTRIES;
  for (const entry of entries) {
    yield entry;
    if (--left === 0) return;
  }
}
