/**
 * The state of members over HTTP: values in JSON, changes as server-sent events.
 *
 *     GET    /v1/state                        the members that have state
 *     GET    /v1/state/members/:member        all keys of a member
 *     GET    /v1/state/members/:member/:key   one key of a member
 *     GET    /v1/state/changes                streams changes; ?member= and ?key= filter them
 *     PUT    /v1/state/keys/:key              sets a key of this agent; ?ttlMs= makes it expire
 *     DELETE /v1/state/keys/:key              deletes a key of this agent
 *
 * @module
 */
import type { HearsayNode, StateChange, StateView } from "hearsay";
import * as z from "zod";
import {
  memberStateSchema,
  stateChangeSchema,
  stateKeySchema,
  stateSchema,
  stateWrittenSchema,
} from "../../answers/state.ts";
import type { StateChangeJson } from "../../answers/state.ts";
import { ApiError } from "../server/errors.ts";
import { EventStream, frame, longFrame } from "../server/event-stream.ts";
import { Listing, listing } from "../server/json-pieces.ts";
import type { Listed } from "../server/json-pieces.ts";
import { jsonValue } from "../server/json-value.ts";
import { mapped } from "../server/mapped.ts";
import { actionRoute, bytesRoute, eventsRoute, readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { StreamSlots } from "../server/stream-slots.ts";
import { isTurnOver, nextTurn } from "../../turns.ts";

/** The part of a node that the state routes use. */
export type StateNode = Pick<HearsayNode, "state" | "name">;

/**
 * The maximum size of one value of `node.state`, in bytes of JSON. The limit is the same as for a
 * value of a map.
 */
const MAX_STATE_VALUE_BYTES = 65_536;
/**
 * The number of changes buffered for a slow reader of one stream. The value matches `EVENT_RING`.
 */
const CHANGE_BUFFER = 1024;

type MemberStateJson = z.output<typeof memberStateSchema>;

export function stateRoutes(node: StateNode, slots: StreamSlots): readonly Route[] {
  return [...readingRoutes(node, slots), ...writingRoutes(node)];
}

function readingRoutes(node: StateNode, slots: StreamSlots): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/state",
      operation: "listState",
      role: "read",
      summary: "members with state",
      answer: stateSchema,
      handle: () => ({ members: new Listing(viewsOf(node)) }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/state/members/{member}",
      operation: "getMemberState",
      role: "read",
      summary: "all keys of a member",
      answer: memberStateSchema,
      handle: ({ params: { member } }) => ({ member, keys: keysOf(node, member) }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/state/members/{member}/{key}",
      operation: "getMemberKey",
      role: "read",
      summary: "one key of a member",
      answer: stateKeySchema,
      errors: ["ERR_NOT_FOUND"],
      handle: async ({ params: { member, key } }) => {
        const value = node.state.get(member, key);
        if (value !== undefined) return { member, key, value };
        const message = `no key ${JSON.stringify(key)} of ${JSON.stringify(member)}`;
        throw new ApiError("ERR_NOT_FOUND", message);
      },
    }),
    eventsRoute({
      method: "GET",
      path: "/v1/state/changes",
      operation: "followState",
      role: "read",
      summary: "stream changes of the members' state",
      events: stateChangeSchema,
      errors: ["ERR_TOO_MANY_STREAMS"],
      query: { member: z.string().optional(), key: z.string().optional() },
      handle: ({ query: { member, key } }) => {
        const release = slots.take();
        const watch = {
          ...(member !== undefined && { member }),
          ...(key !== undefined && { key }),
        };
        const first = longFrame({
          type: "open",
          members: new Listing(membersOf(node, member, key)),
        });
        const changes = node.state.changes({ ...watch, maxEvents: CHANGE_BUFFER });
        const frames = mapped(first, changes, (item) => frame(changeJson(item)));
        return new EventStream(frames, release);
      },
    }),
  ];
}

function writingRoutes(node: StateNode): readonly Route[] {
  return [
    bytesRoute({
      method: "PUT",
      path: "/v1/state/keys/{key}",
      operation: "setStateKey",
      role: "app",
      summary: "set a key in this node's state to the JSON body; ttlMs makes the key expire",
      bytes: "the value, in JSON",
      maxBytes: MAX_STATE_VALUE_BYTES,
      answer: stateWrittenSchema,
      errors: ["ERR_BODY", "ERR_OPTION", "ERR_MESSAGE_TOO_LARGE", "ERR_QUEUE_FULL"],
      query: { ttlMs: z.coerce.number("a number of milliseconds").optional() },
      handle: async ({ params: { key }, body, query: { ttlMs } }) => {
        const value = jsonValue(body);
        if (isTurnOver()) await nextTurn();
        node.state.set(key, value, ttlMs === undefined ? {} : { ttlMs });
        return { member: node.name, key };
      },
    }),
    actionRoute({
      method: "DELETE",
      path: "/v1/state/keys/{key}",
      operation: "deleteStateKey",
      role: "app",
      summary: "delete a key of this node",
      answer: stateWrittenSchema,
      errors: ["ERR_OPTION"],
      handle: ({ params: { key } }) => {
        node.state.delete(key);
        return { member: node.name, key };
      },
    }),
  ];
}

/** Lists the members with their keys, optionally filtered by member and by key. */
function* membersOf(
  node: StateNode,
  member?: string,
  key?: string,
): Generator<Listed<MemberStateJson> | undefined> {
  for (const { member: name, keys } of node.state.eachMember()) {
    yield;
    if (keys === 0 || (member !== undefined && name !== member)) continue;
    if (key === undefined) yield { member: name, keys: keysOf(node, name) };
    else {
      const value = node.state.get(name, key);
      if (value !== undefined) yield { member: name, keys: [{ key, value }] };
    }
  }
}

function keysOf(node: StateNode, member: string): Listing<MemberStateJson["keys"][number]> {
  return listing(node.state.keysOf(member), (key) => {
    const value = node.state.get(member, key);
    return value === undefined ? undefined : { key, value };
  });
}

/**
 * Yields `undefined` after each member, so that the listing can pause after counting that member's
 * keys.
 */
function* viewsOf(node: StateNode): Generator<StateView | undefined> {
  for (const view of node.state.eachMember()) yield* [view, undefined];
}

function changeJson(
  item: StateChange<unknown> | { type: "missed"; count: number },
): StateChangeJson {
  if (item.type === "missed") return item;
  return { ...item, at: new Date().toISOString() };
}
