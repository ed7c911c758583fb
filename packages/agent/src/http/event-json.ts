/**
 * Events in JSON: the `data` of `/v1/events`, one object a line.
 * @module
 */
import type { HearsayEvent } from "hearsay";
import * as z from "zod";
import { memberJson, memberSchema, reasonJson, reasonSchema, wallClock } from "./member-json.ts";

const at = z.iso.datetime();

/**
 * A change of a member: `member` is its state after the event, and `reason` that of the event
 * itself.
 */
const memberEventSchema = z.object({
  type: z.enum(["join", "suspect", "alive", "update", "leave", "fail"]),
  at,
  member: memberSchema,
  reason: reasonSchema,
});

export const eventSchema = z.discriminatedUnion("type", [
  /** First on every stream: the state that the events after it change. */
  z.object({ type: z.literal("members"), at, members: z.array(memberSchema) }),
  memberEventSchema,
  /** A second node claims the name of a member. */
  z.object({
    type: z.literal("conflict"),
    at,
    member: memberSchema,
    reason: reasonSchema,
    address: z.string(),
    claimed: z.string(),
  }),
  /** A member answers on streams, but no packet gets through to it or back. */
  z.object({ type: z.literal("udpBlocked"), at, member: memberSchema }),
  z.object({ type: z.literal("udpRestored"), at, member: memberSchema }),
  /** A member has answered our probe in time; off unless the node was made with `probeEvents`. */
  z.object({
    type: z.literal("probed"),
    at,
    member: memberSchema,
    rttMs: z.number(),
    /** Base64; `null` for nothing. */
    payload: z.string().nullable(),
  }),
  z.object({
    type: z.literal("message"),
    at,
    from: z.string(),
    address: z.string(),
    carrier: z.enum(["datagram", "stream", "broadcast"]),
    /** Base64. */
    payload: z.string(),
  }),
  /** A link that carries topics has come or gone. */
  z.object({
    type: z.enum(["neighbourUp", "neighbourDown"]),
    at,
    overlay: z.string(),
    name: z.string(),
  }),
  /** These publications of an origin have been given up: they came too late, or not at all. */
  z.object({
    type: z.literal("skipped"),
    at,
    origin: z.string(),
    epoch: z.number(),
    from: z.number(),
    to: z.number(),
  }),
  /** Another detector than SWIM has changed its judgement of a member: off unless the node was made with `detection`. */
  z.object({
    type: z.literal("judgement"),
    at,
    detector: z.enum(["heartbeat", "phi", "gems"]),
    name: z.string(),
    state: z.enum(["alive", "suspected", "failed"]),
    silentMs: z.number(),
    reason: z.enum(["silent", "consensus", "told", "heard"]),
  }),
  /** The same as the `judgement` before it, for clients of 0.1. */
  z.object({
    type: z.enum(["suspected", "failed", "restored"]),
    at,
    detector: z.enum(["heartbeat", "phi", "gems"]),
    name: z.string(),
    silentMs: z.number(),
    reason: z.enum(["silent", "consensus", "told", "heard"]),
  }),
  /** A shared map, set or counter is ready; `from` is `null` if no other node has answered in time. */
  z.object({
    type: z.literal("mapReady"),
    at,
    map: z.string(),
    from: z.string().nullable(),
  }),
  /** The agent knows its cluster: it has joined others, is the first of them, or no seed has answered for a while. */
  z.object({ type: z.literal("ready"), at, by: z.enum(["joined", "first", "alone"]) }),
  z.object({ type: z.literal("trouble"), at, message: z.string() }),
  /** An event of a protocol that this API does not know. */
  z.object({ type: z.literal("tenant"), at, event: z.string() }),
  /**
   * The number of events that a slow or absent reader has lost; `null` if it is unknown, because
   * the agent has restarted. The present members follow.
   */
  z.object({ type: z.literal("missed"), at, count: z.number().nullable() }),
]);

type MemberPart = Omit<z.output<typeof memberEventSchema>, "type">;

export type EventJson = z.output<typeof eventSchema>;

/** `seenAt` is the time for events that have none of their own. */
export function eventJson(
  event: HearsayEvent | { type: "missed"; count: number },
  seenAt: string,
): EventJson {
  switch (event.type) {
    case "message": {
      const { type, from, address, carrier } = event;
      const payload = Buffer.from(event.payload).toString("base64");
      return { type, at: wallClock(event.at), from, address, carrier, payload };
    }
    case "trouble":
      return { type: "trouble", at: seenAt, message: event.error.message };
    case "mapReady":
      return { type: "mapReady", at: seenAt, map: event.map, from: event.from ?? null };
    case "ready":
      return { type: "ready", at: seenAt, by: event.by };
    case "tenant":
      return { type: "tenant", at: seenAt, event: event.event.type };
    case "neighbourUp":
    case "neighbourDown": {
      const { type, overlay, name } = event;
      return { type, at: seenAt, overlay, name };
    }
    case "skipped": {
      const { type, origin, epoch, from, to } = event;
      return { type, at: seenAt, origin, epoch, from, to };
    }
    case "judgement": {
      const { type, detector, name, state, silentMs, reason } = event;
      return { type, at: seenAt, detector, name, state, silentMs, reason: reason.type };
    }
    case "suspected":
    case "failed":
    case "restored": {
      const { type, detector, name, silentMs, reason } = event;
      return { type, at: seenAt, detector, name, silentMs, reason: reason.type };
    }
    case "missed":
      return { type: "missed", at: seenAt, count: event.count };
    case "probed": {
      const { type, member, rttMs, payload } = event;
      const text = payload === undefined ? null : Buffer.from(payload).toString("base64");
      return { type, at: wallClock(event.at), member: memberJson(member), rttMs, payload: text };
    }
    case "udpBlocked":
    case "udpRestored":
      return { type: event.type, at: wallClock(event.at), member: memberJson(event.member) };
    case "conflict": {
      const { address, claimed } = event;
      return { type: "conflict", ...ofMember(event), address, claimed };
    }
    default:
      return { type: event.type, ...ofMember(event) };
  }
}

type AboutMember = Pick<Extract<HearsayEvent, { type: "conflict" }>, "at" | "member" | "reason">;

function ofMember({ at: instant, member, reason }: AboutMember): MemberPart {
  return { at: wallClock(instant), member: memberJson(member), reason: reasonJson(reason) };
}
