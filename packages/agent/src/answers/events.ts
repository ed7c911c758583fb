/**
 * Schemas of the HTTP API's answers about events.
 * @module
 */
import * as z from "zod";
import { memberSchema, reasonSchema } from "./members.ts";

const at = z.iso.datetime();

/**
 * A change of a member: `member` is its state after the event, and `reason` that of the event
 * itself.
 */
export const memberEventSchema = z.object({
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

export type EventJson = z.output<typeof eventSchema>;
