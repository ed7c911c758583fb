/**
 * A single key of a map over HTTP.
 *
 *     GET    /v1/maps/:map/keys/:key       the value and its ETag; ?latest=true asks the owner
 *     PUT    /v1/maps/:map/keys/:key       sets the key to the body; ?ttlMs= makes it expire;
 *                                          ?copies=1 waits for one other replica, all for all
 *     DELETE /v1/maps/:map/keys/:key       deletes the key; ?copies= works as for PUT
 *     POST   /v1/maps/:map/keys/:key/add   adds {"amount": 5} to the value
 *     POST   /v1/maps/:map/keys/:key/take  returns the value and deletes it in the same update
 *
 * A write with If-Match or If-None-Match is an atomic update: the map's owner accepts it only if
 * the value has not changed since the comparison. Updates and `latest` accept ?policy=, so that
 * only one side of a partition serves them.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ReplicatedMap } from "hearsay";
import * as z from "zod";
import { addedSchema, valueSchema, writtenSchema } from "../../../answers/maps.ts";
import { entityTagOf, hasConditions, requireConditions } from "../../server/conditions.ts";
import { ApiError } from "../../server/errors.ts";
import type { ApiRequest } from "../../server/exchange.ts";
import { JsonText } from "../../server/json-pieces.ts";
import { jsonValue } from "../../server/json-value.ts";
import { amountSchema, severalOf, outcomeOf } from "./map-json.ts";
import {
  copiesQuery,
  kindQuery,
  OPEN_ERRORS,
  policyQuery,
  ttlQuery,
  WRITE_ERRORS,
} from "./map-queries.ts";
import { mapOf, readyMap } from "./opened-maps.ts";
import { checkMayWrite } from "../../server/roles.ts";
import type { MapNode } from "./opened-maps.ts";
import { actionRoute, bytesRoute, readingRoute, writingRoute } from "../../server/route.ts";
import type { Route } from "../../server/route.ts";
import { isTurnOver, laterTurn, nextTurn } from "../../../turns.ts";

/**
 * The maximum size of one map value, in bytes of JSON. A write of this size takes half of the time
 * budget of an event-loop iteration (docs/internals/agent.md).
 */
const MAX_VALUE_BYTES = 65_536;

/**
 * The maximum size in bytes of the old and the new value in a conditional write, and of a value
 * that is read with `latest`. Larger values are refused with `ERR_VALUE_TOO_LARGE`, because sending
 * them to the map's owner would delay probes. This size takes most of the 20 ms that an event-loop
 * iteration may last (docs/internals/agent.md).
 */
const MAX_COMPARED_BYTES = 8 * 1024;

const OWNER_ERRORS = [
  "ERR_DATABASE",
  "ERR_NO_OWNER",
  "ERR_UNANSWERED",
  "ERR_TIMEOUT",
  "ERR_VALUE_TOO_LARGE",
] as const;
const UPDATE_ERRORS = [...WRITE_ERRORS, ...OWNER_ERRORS, "ERR_NOT_UPDATED"] as const;

const latestQuery = {
  latest: z
    .enum(["true", "false"], "true or false")
    .optional()
    .describe("read from the map's owner"),
};

const CONDITIONS = "If-Match or If-None-Match";

interface Write {
  readonly copies: number | "all";
  readonly ttlMs?: number | undefined;
}

export function mapKeyRoutes(node: MapNode): readonly Route[] {
  return [readingKeyRoute(node), ...writingRoutes(node), addingRoute(node), takingRoute(node)];
}

function readingKeyRoute(node: MapNode): Route {
  return readingRoute({
    method: "GET",
    path: "/v1/maps/{map}/keys/{key}",
    operation: "getKey",
    role: "read",
    summary: "the value of a key, and its ETag",
    answer: valueSchema,
    errors: [
      "ERR_NOT_FOUND",
      "ERR_NOT_JSON",
      "ERR_MESSAGE_TOO_LARGE",
      ...OPEN_ERRORS,
      ...OWNER_ERRORS,
    ],
    query: { ...kindQuery, ...latestQuery, ...policyQuery },
    isConditional: true,
    handle: async ({ params: { map, key }, query, answerHeaders, request }) => {
      const { conflict, latest, policy } = query;
      // `policy` and `latest` need write permission, because both pin the map's policy on this
      // agent.
      if (policy !== undefined) checkMayWrite(request.role, "policy");
      if (latest === "true") checkMayWrite(request.role, "latest");
      checkPolicy(policy, latest === "true", "latest=true");
      const open = await readyMap(node, map, conflict);
      if (open !== undefined && policy !== undefined) mapOf(node, map, conflict, policy);
      if (isTurnOver()) await nextTurn();
      if (latest === "true") checkComparable(key, open?.get(key));
      const isRemote = latest === "true" || open?.isPartial === true;
      const values = isRemote ? [await open?.latest(key)] : (open?.all(key) ?? []);
      const [value] = values;
      if (isRemote) await laterTurn();
      else if (isTurnOver()) await nextTurn();
      if (value !== undefined) {
        const json = new JsonText(value);
        answerHeaders["etag"] = entityTagOf(json);
        return { map, key, value: json, ...severalOf(values) };
      }
      if (open?.has(key) === true && open.get(key) === undefined) throw notJson(map, key);
      throw notFound(map, key);
    },
  });
}

function writingRoutes(node: MapNode): readonly Route[] {
  return [
    bytesRoute({
      method: "PUT",
      path: "/v1/maps/{map}/keys/{key}",
      operation: "setKey",
      role: "app",
      summary:
        "set a key to the JSON body; copies waits for that many other replicas, or all; ttlMs makes the key expire; If-Match writes only if the value is unchanged",
      bytes: "the value, in JSON",
      maxBytes: MAX_VALUE_BYTES,
      answer: writtenSchema,
      errors: ["ERR_BODY", "ERR_NOT_JSON", ...UPDATE_ERRORS],
      query: { ...kindQuery, ...copiesQuery, ...ttlQuery, ...policyQuery },
      isConditional: true,
      handle: async ({ params: { map, key }, body, query, request, answerHeaders }) => {
        const { conflict, policy, ...how } = query;
        checkPolicy(policy, hasConditions(request), CONDITIONS);
        const value = jsonValue(body);
        answerHeaders["etag"] = entityTagOf(value);
        if (isTurnOver()) await nextTurn();
        const open = mapOf(node, map, conflict, policy);
        const write = hasConditions(request)
          ? swap(open, key, value, how, request)
          : open.set(key, value, how);
        return { map, key, copies: how.copies, ...(await outcomeOf(write)) };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/maps/{map}/keys/{key}",
      operation: "deleteKey",
      role: "app",
      summary: "delete a key; copies and If-Match as for PUT",
      answer: writtenSchema,
      errors: ["ERR_NOT_JSON", ...UPDATE_ERRORS],
      query: { ...kindQuery, ...copiesQuery, ...policyQuery },
      isConditional: true,
      handle: async ({ params: { map, key }, query: { conflict, copies, policy }, request }) => {
        checkPolicy(policy, hasConditions(request), CONDITIONS);
        const open = mapOf(node, map, conflict, policy);
        const write = hasConditions(request)
          ? swap(open, key, undefined, { copies }, request)
          : open.delete(key, { copies });
        return { map, key, copies, ...(await outcomeOf(write)) };
      },
    }),
  ];
}

const NEEDS_POLICY =
  "add, take and conditional writes need a database or a policy. Start every agent with one of: --durable-map NAME, which needs --database, and a commit for each call; --map-policy majority, which rejects calls without a majority of the agents; --map-policy all, which always answers, but a crash or a partition can lose updates and repeat numbers, so take refuses it. For one map, pass ?policy= or --policy instead";

function addingRoute(node: MapNode): Route {
  return writingRoute({
    method: "POST",
    path: "/v1/maps/{map}/keys/{key}/add",
    operation: "addToKey",
    role: "app",
    summary:
      "atomically add an integer to the value of a key, which starts at 0, and return the result",
    body: amountSchema,
    answer: addedSchema,
    errors: UPDATE_ERRORS,
    query: { ...kindQuery, ...ttlQuery, ...policyQuery },
    handle: async ({ params: { map, key }, body: { amount }, query }) => {
      const { conflict, ttlMs, policy } = query;
      const open = mapOf(node, map, conflict, policy) as ReplicatedMap<number>;
      const added = open.add(key, amount, ttlMs === undefined ? {} : { ttlMs });
      return { map, key, value: await added.catch(refusedByOwner) };
    },
  });
}

function takingRoute(node: MapNode): Route {
  return actionRoute({
    method: "POST",
    path: "/v1/maps/{map}/keys/{key}/take",
    operation: "takeKey",
    role: "app",
    summary: "get and delete a key in one update, for one-time tokens",
    answer: valueSchema.omit({ values: true }),
    errors: ["ERR_NOT_FOUND", "ERR_NOT_JSON", ...UPDATE_ERRORS],
    query: { ...kindQuery, ...policyQuery },
    handle: async ({ params: { map, key }, query: { conflict, policy } }) => {
      const open = mapOf(node, map, conflict, policy);
      checkComparable(key, open.get(key));
      const value = await open.take(key).catch((error: unknown) => {
        if (error instanceof SyntaxError) throw notJson(map, key);
        refusedByOwner(error);
      });
      if (value === undefined) throw notFound(map, key);
      await laterTurn();
      return { map, key, value };
    },
  });
}

/**
 * Performs a compare-and-swap. A value of `undefined` deletes the key.
 * @throws ApiError `ERR_PRECONDITION`
 */
async function swap(
  map: ReplicatedMap,
  key: string,
  value: unknown,
  { copies, ttlMs }: Write,
  request: ApiRequest,
): Promise<void> {
  if (copies !== 0) {
    const why = "a conditional write waits for the map's owner, not for replicas";
    throw new ApiError("ERR_QUERY", `copies: expected none, got ${copies}: ${why}`);
  }
  checkComparable(key, value);
  checkComparable(key, map.get(key));
  // Values are serialized several times on their way to the owner and back, so this work is spread
  // over several event-loop iterations.
  const change = async (present: unknown): Promise<unknown> => {
    if (isTurnOver()) await nextTurn();
    requireConditions(request, present === undefined ? undefined : entityTagOf(present));
    if (isTurnOver()) await nextTurn();
    return value;
  };
  await map.update(key, change, ttlMs === undefined ? {} : { ttlMs }).catch((error: unknown) => {
    if (error instanceof SyntaxError) throw notJson(map.name, key);
    refusedByOwner(error);
  });
}

/**
 * Rejects a policy on a request that does not go to the map's owner, because it would have no
 * effect.
 * @throws ApiError `ERR_QUERY`
 */
function checkPolicy(policy: string | undefined, asksOwner: boolean, needed: string): void {
  if (policy === undefined || asksOwner) return;
  const why = "otherwise the request does not go to the map's owner, so the policy has no effect";
  throw new ApiError("ERR_QUERY", `policy: expected ${needed} as well: ${why}`);
}

/** @throws ApiError `ERR_VALUE_TOO_LARGE` */
function checkComparable(key: string, value: unknown): void {
  const bytes = Buffer.byteLength(JSON.stringify(value) ?? "");
  if (bytes <= MAX_COMPARED_BYTES) return;
  const rule = `at most ${MAX_COMPARED_BYTES} bytes for conditions, latest and take`;
  const advice = "store large data under a separate key, and swap a value that refers to that key";
  const message = `value of ${JSON.stringify(key)}: expected ${rule}, got ${bytes}; ${advice}`;
  throw new ApiError("ERR_VALUE_TOO_LARGE", message);
}

/**
 * The owner refuses an update if the value is unsuitable or the map is full. Such a refusal is
 * reported as a 409, not as a server error.
 */
function refusedByOwner(error: unknown): never {
  if (error instanceof HearsayError && error.code === "ERR_OPTION" && error.option === "policy")
    throw new HearsayError("ERR_OPTION", NEEDS_POLICY, { option: "policy", cause: error });
  const isRefusal = error instanceof HearsayError && error.code === "ERR_HANDLER";
  throw isRefusal ? new ApiError("ERR_NOT_UPDATED", error.message) : error;
}

function notFound(map: string, key: string): ApiError {
  const message = `no key ${JSON.stringify(key)} in map ${JSON.stringify(map)}`;
  return new ApiError("ERR_NOT_FOUND", message);
}

function notJson(map: string, key: string): ApiError {
  const what = `the value of ${JSON.stringify(key)} in map ${JSON.stringify(map)}`;
  return new ApiError(
    "ERR_NOT_JSON",
    `${what} is not JSON: a program with a different encoding wrote it`,
  );
}
