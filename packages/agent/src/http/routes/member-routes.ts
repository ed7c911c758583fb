/**
 * Members over HTTP: their states with reasons, and the actions of an operator.
 *
 *     GET   /v1/self                         this node
 *     GET   /v1/stats                        this node's counters
 *     GET   /v1/members                      all members that this node knows
 *     GET   /v1/members/{name}               one member
 *     GET   /v1/members/{name}/explain       why the member has its state
 *     POST  /v1/members/{name}/force-leave   marks a failed member as left
 *     POST  /v1/join                         joins {"addresses": [...]}
 *     POST  /v1/leave                        leaves the cluster and exits
 *     PUT   /v1/tags                         replaces the tags with {"tags": {...}}
 *     PATCH /v1/tags                         changes the tags with {"set", "delete"}
 *
 * @module
 */
import type { HearsayNode, Logger } from "hearsay";
import * as z from "zod";
import {
  goneSchema,
  joinedSchema,
  leftSchema,
  memberSchema,
  membersSchema,
  statsSchema,
} from "../../answers/members.ts";
import type { MemberJson } from "../../answers/members.ts";
import { changeTags } from "./tag-changes.ts";
import type { Tagged } from "./tag-changes.ts";
import { seedAddress } from "../../configuration/seed-address.ts";
import { closeAndLeave } from "../../leaving.ts";
import { ApiError } from "../server/errors.ts";
import { explanationJson, explanationSchema } from "./explain-json.ts";
import { listing } from "../server/json-pieces.ts";
import type { Listing } from "../server/json-pieces.ts";
import { memberJson } from "./member-json.ts";
import { actionRoute, readingRoute, writingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";

/** The part of a node that the member routes use. */
export type MemberNode = Pick<
  HearsayNode,
  | "close"
  | "explain"
  | "explainInWords"
  | "forceLeave"
  | "join"
  | "leave"
  | "local"
  | "member"
  | "members"
  | "setTags"
  | "stats"
>;

type InfoLogger = Partial<Pick<Logger, "info">>;

/**
 * The maximum number of addresses in one join request over HTTP. More are refused with `ERR_BODY`.
 */
const MAX_ADDRESSES = 64;

const joinBody = z.strictObject({
  addresses: z.array(z.string().min(1)).min(1).max(MAX_ADDRESSES),
});

const tagRecord = z.record(z.string().min(1), z.string());

const tagsBody = z.strictObject({ tags: tagRecord });

const tagChangesBody = z.strictObject({
  set: tagRecord.default({}),
  delete: z.array(z.string().min(1)).default([]),
});

/**
 * Throws if the node is not running, so that a client does not mistake a stopped node for an empty
 * cluster.
 * @throws HearsayError `ERR_STATE`
 */
function running<Node extends Pick<MemberNode, "local">>(node: Node): Node {
  void node.local;
  return node;
}

/**
 * Lists the members, sorted by name. With `gone`, the list includes members that died or left in
 * the last 24 hours.
 */
export function membersJson(
  node: Pick<MemberNode, "local" | "members">,
  gone = false,
): Listing<MemberJson> {
  const members = running(node).members({ gone });
  return listing(
    members.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    memberJson,
  );
}

/** `onLeft` is called after the node has left the cluster. */
export function memberRoutes(
  node: MemberNode,
  onLeft: () => void,
  logger: InfoLogger | undefined,
  tagged: Tagged = node,
): readonly Route[] {
  return [...readingRoutes(node), ...tagRoutes(tagged), ...commandRoutes(node, onLeft, logger)];
}

function readingRoutes(node: MemberNode): readonly Route[] {
  return [
    readingRoute({
      method: "GET",
      path: "/v1/self",
      operation: "getSelf",
      role: "read",
      summary: "this node",
      answer: memberSchema,
      handle: () => memberJson(node.local),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/stats",
      operation: "getStats",
      role: "read",
      summary: "counters since the start",
      answer: statsSchema,
      handle: () => ({ ...running(node).stats() }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/members",
      operation: "listMembers",
      role: "read",
      summary:
        "all members sorted by name, including this node and members that died or left in the last 24 hours",
      answer: membersSchema,
      handle: () => ({ members: membersJson(node, true) }),
    }),
    readingRoute({
      method: "GET",
      path: "/v1/members/{name}",
      operation: "getMember",
      role: "read",
      summary: "one member",
      answer: memberSchema,
      errors: ["ERR_NOT_FOUND"],
      handle: ({ params: { name } }) => {
        const named = (one: { readonly name: string }): boolean => one.name === name;
        const member = node.member(name) ?? node.members({ gone: true }).find(named);
        if (member === undefined) throw unknownMember(name);
        return memberJson(member);
      },
    }),
    readingRoute({
      method: "GET",
      path: "/v1/members/{name}/explain",
      operation: "explainMember",
      role: "read",
      summary: "why a member has its state, as data and in sentences",
      answer: explanationSchema,
      errors: ["ERR_NOT_FOUND"],
      handle: ({ params: { name } }) => {
        const explanation = node.explain(name);
        if (explanation === undefined) throw unknownMember(name, NEVER_JOINED);
        return explanationJson(explanation, node.explainInWords(name));
      },
    }),
  ];
}

function tagRoutes(node: Tagged): readonly Route[] {
  return [
    writingRoute({
      method: "PUT",
      path: "/v1/tags",
      operation: "setTags",
      role: "admin",
      summary: "replace all tags of this node",
      body: tagsBody,
      answer: memberSchema,
      errors: ["ERR_OPTION", "ERR_META_TOO_LARGE", "ERR_TAGS_FILE"],
      handle: async ({ body }) => {
        await node.setTags(body.tags);
        return memberJson(node.local);
      },
    }),
    writingRoute({
      method: "PATCH",
      path: "/v1/tags",
      operation: "changeTags",
      role: "admin",
      summary: "set some tags of this node, and delete others",
      body: tagChangesBody,
      answer: memberSchema,
      errors: ["ERR_OPTION", "ERR_META_TOO_LARGE", "ERR_TAGS_FILE"],
      handle: async ({ body }) => {
        await changeTags(node, body.set, body.delete);
        return memberJson(node.local);
      },
    }),
  ];
}

function commandRoutes(
  node: MemberNode,
  onLeft: () => void,
  logger: InfoLogger | undefined,
): readonly Route[] {
  return [
    writingRoute({
      method: "POST",
      path: "/v1/join",
      operation: "join",
      role: "admin",
      summary: "join the cluster of a running member, host[:port]",
      body: joinBody,
      answer: joinedSchema,
      errors: ["ERR_ADDRESS", "ERR_JOIN"],
      handle: async ({ body }) => {
        const { contacted, failed } = await node.join(body.addresses.map(seedAddress));
        return { contacted: [...contacted], failed: [...failed] };
      },
    }),
    actionRoute({
      method: "POST",
      path: "/v1/members/{name}/force-leave",
      operation: "forceLeave",
      role: "admin",
      summary: "remove a failed member that will not come back",
      answer: goneSchema,
      errors: ["ERR_MEMBER_ALIVE", "ERR_UNKNOWN_MEMBER"],
      handle: async ({ params: { name } }) => {
        if (node.member(name)?.state === "alive") {
          const advice = "it would rejoin immediately; stop it, and wait until it is suspect";
          throw new ApiError("ERR_MEMBER_ALIVE", `${JSON.stringify(name)} is alive: ${advice}`);
        }
        const isForgotten = node.member(name) === undefined;
        await node.forceLeave(name);
        // A forgotten member is logged here. Any other member causes an event, which is logged
        // anyway.
        if (isForgotten) logger?.info?.({ member: name }, `${name} left: an operator removed it`);
        const member = node.member(name);
        return { name, member: member === undefined ? null : memberJson(member) };
      },
    }),
    actionRoute({
      method: "POST",
      path: "/v1/leave",
      operation: "leave",
      role: "admin",
      summary: "leave the cluster and shut down the agent",
      answer: leftSchema,
      handle: async () => {
        const reported = await closeAndLeave(node);
        onLeft();
        return { told: reported };
      },
    }),
  ];
}

const NEVER_JOINED =
  ". A node with a different key, label or cluster name cannot join: run `hearsay doctor` on both machines";

function unknownMember(name: string, hint = ""): ApiError {
  return new ApiError(
    "ERR_NOT_FOUND",
    `no member ${JSON.stringify(name)} is known to this agent${hint}`,
  );
}
