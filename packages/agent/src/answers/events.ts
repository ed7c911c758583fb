/**
 * Schemas of the HTTP API's responses about events.
 * @module
 */
import * as z from "zod";
import { memberSchema, reasonSchema } from "./members.ts";

const at = z.iso.datetime();

/**
 * A change of a member. `member` is the member's state after the event, and `reason` is the reason
 * for the event itself.
 */
export const memberEventSchema = z.object({
  type: z.enum(["join", "suspect", "alive", "update", "leave", "fail"]),
  at,
  member: memberSchema,
  reason: reasonSchema,
});

export const eventSchema = z.discriminatedUnion("type", [
  /** The first event of every stream: the member list to which the later events apply. */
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
  /** A member responds over TCP, but UDP packets to or from it are lost. */
  z.object({ type: z.literal("udpBlocked"), at, member: memberSchema }),
  z.object({ type: z.literal("udpRestored"), at, member: memberSchema }),
  /**
   * A member has answered this node's probe in time. The event is sent only if the node was created
   * with `probeEvents`.
   */
  z.object({
    type: z.literal("probed"),
    at,
    member: memberSchema,
    rttMs: z.number(),
    /** The payload in Base64, or `null` if there is none. */
    payload: z.string().nullable(),
  }),
  z.object({
    type: z.literal("message"),
    at,
    from: z.string(),
    address: z.string(),
    carrier: z.enum(["datagram", "stream", "broadcast"]),
    /** The payload in Base64. */
    payload: z.string(),
  }),
  /** A link of an overlay that carries topics was established or closed. */
  z.object({
    type: z.enum(["neighbourUp", "neighbourDown"]),
    at,
    overlay: z.string(),
    name: z.string(),
  }),
  /** These publications from an origin were skipped, because they arrived too late or never. */
  z.object({
    type: z.literal("skipped"),
    at,
    origin: z.string(),
    epoch: z.number(),
    from: z.number(),
    to: z.number(),
  }),
  /**
   * A failure detector other than SWIM has changed its judgement of a member. The event is sent
   * only if the node was created with `detection`.
   */
  z.object({
    type: z.literal("judgement"),
    at,
    detector: z.enum(["heartbeat", "phi", "gems"]),
    name: z.string(),
    state: z.enum(["alive", "suspected", "failed"]),
    silentMs: z.number(),
    reason: z.enum(["silent", "consensus", "told", "heard"]),
  }),
  /** A shared map, set or counter is ready. `from` is `null` if no other node responded in time. */
  z.object({
    type: z.literal("mapReady"),
    at,
    map: z.string(),
    from: z.string().nullable(),
  }),
  /**
   * The agent is ready: it has joined other members, it is the first member, or no seed has
   * responded for a while.
   */
  z.object({ type: z.literal("ready"), at, by: z.enum(["joined", "first", "alone"]) }),
  z.object({ type: z.literal("trouble"), at, message: z.string() }),
  /** An event of a protocol that this API does not know. */
  z.object({ type: z.literal("tenant"), at, event: z.string() }),
  /**
   * The number of events that a slow or disconnected client has missed, or `null` if the number is
   * unknown because the agent has restarted. The current member list follows.
   */
  z.object({ type: z.literal("missed"), at, count: z.number().nullable() }),
]);

export type EventJson = z.output<typeof eventSchema>;
