/**
 * Schemas of the HTTP API's responses about topics and their overlay.
 * @module
 */
import * as z from "zod";

export const topicsSchema = z.object({
  topics: z.array(
    z.object({
      name: z.string(),
      open: z.boolean(),
      published: z.number(),
      waiting: z.number(),
      delivered: z.number(),
      subscribers: z.number(),
      missed: z.number(),
    }),
  ),
});

export type TopicJson = z.output<typeof topicsSchema>["topics"][number];

export const publishedSchema = z.object({ topic: z.string(), bytes: z.number() });

const peer = { name: z.string(), address: z.string() };

export const overlaySchema = z.object({
  node: z.string(),
  overlay: z.string(),
  neighbours: z.array(
    z.object({ ...peer, push: z.enum(["eager", "lazy"]), backlogBytes: z.number() }),
  ),
  passive: z.array(z.object(peer)),
});

export type OverlayJson = z.output<typeof overlaySchema>;

export const topicMessageSchema = z.discriminatedUnion("type", [
  /** The first event of every stream. */
  z.object({ type: z.literal("open"), topic: z.string() }),
  z.object({
    type: z.literal("message"),
    at: z.iso.datetime(),
    topic: z.string(),
    origin: z.string(),
    number: z.number(),
    hops: z.number(),
    /** The payload in Base64. */
    payload: z.string(),
  }),
  /**
   * `count` messages were missed, because the client read too slowly or because no node can resend
   * them.
   */
  z.object({ type: z.literal("missed"), count: z.number() }),
]);

export type TopicMessageJson = z.output<typeof topicMessageSchema>;
