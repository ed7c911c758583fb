/**
 * Topics over HTTP: bytes in, server-sent messages out, and the links that carry them.
 *
 *     GET  /v1/topics                    open and known topics
 *     POST /v1/topics/:topic             publishes the body unchanged
 *     GET  /v1/topics/:topic/messages    what is published, as server-sent events
 *     GET  /v1/overlay                   links, eager and lazy, and spares
 *
 * @module
 */
import { bytesEncoding } from "hearsay";
import type { HearsayNode, TopicMessage, TopicOptions } from "hearsay";
import * as z from "zod";
import { ApiError } from "./errors.ts";
import { EventStream, frame } from "./event-stream.ts";
import { FollowedTopics, isTopicOpen } from "./followed-topics.ts";
import { mapped } from "./mapped.ts";
import { bytesRoute, eventsRoute, readingRoute } from "./route.ts";
import type { Route } from "./route.ts";
import type { StreamSlots } from "./stream-slots.ts";

/** What topics need of a node. */
export type TopicNode = Pick<HearsayNode, "topic" | "topics" | "overlay">;

/**
 * Bytes of one publication over HTTP: what a frame of a link holds, with room for names. More are
 * refused with `ERR_BODY_TOO_LARGE`.
 */
export const MAX_PUBLICATION_BYTES = 1_048_064;
/** Messages that wait for a slow reader of one stream. As `EVENT_RING`. */
const MESSAGE_BUFFER = 1024;

export const topicsSchema = z.object({
  topics: z.array(
    z.object({
      name: z.string(),
      open: z.boolean(),
      published: z.number(),
      waiting: z.number().optional(),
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
    z.object({ ...peer, push: z.enum(["eager", "lazy"]), backlogBytes: z.number().optional() }),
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
    /** Base64. */
    payload: z.string(),
  }),
  /** The reader was too slow for this many messages, or no node can repair them. */
  z.object({ type: z.literal("missed"), count: z.number() }),
]);

export type TopicMessageJson = z.output<typeof topicMessageSchema>;

export function topicRoutes(
  node: TopicNode & { readonly name: string },
  slots: StreamSlots,
): readonly Route[] {
  const followed = new FollowedTopics(node);
  const open = (name: string) => node.topic<Uint8Array>(name, optionsFor(node, name));
  return [
    readingRoute({
      method: "GET",
      path: "/v1/topics",
      operation: "listTopics",
      role: "read",
      summary: "open and known topics, with counters",
      answer: topicsSchema,
      handle: () => ({ topics: node.topics() }),
    }),
    bytesRoute({
      method: "POST",
      path: "/v1/topics/{topic}",
      operation: "publish",
      role: "app",
      summary: "publish the body to all subscribers",
      bytes: "what to publish",
      maxBytes: MAX_PUBLICATION_BYTES,
      answer: publishedSchema,
      errors: ["ERR_OPTION", "ERR_MESSAGE_TOO_LARGE", "ERR_QUEUE_FULL"],
      handle: async ({ params: { topic }, body }) => {
        followed.keep(topic);
        await open(topic).publish(body);
        return { topic, bytes: body.length };
      },
    }),
    eventsRoute({
      method: "GET",
      path: "/v1/topics/{topic}/messages",
      operation: "followTopic",
      role: "read",
      summary: "stream new messages of a topic",
      events: topicMessageSchema,
      errors: ["ERR_OPTION", "ERR_QUEUE_FULL", "ERR_TOO_MANY_STREAMS"],
      handle: ({ params: { topic } }) => {
        const release = slots.take();
        let stream: ReturnType<typeof followed.follow<Uint8Array>>;
        try {
          stream = followed.follow(topic, () => open(topic));
        } catch (error) {
          release();
          throw error;
        }
        const messages = stream.topic.messages({ maxEvents: MESSAGE_BUFFER });
        const first: TopicMessageJson = { type: "open", topic };
        const frames = mapped(frame(first), messages, (item) => frame(messageJson(item)));
        return new EventStream(frames, () => {
          release();
          stream.end();
        });
      },
    }),
    readingRoute({
      method: "GET",
      path: "/v1/overlay",
      operation: "getOverlay",
      role: "read",
      summary: "the links that carry topics",
      answer: overlaySchema,
      errors: ["ERR_NOT_FOUND"],
      handle: () => {
        const view = node.overlay();
        if (view === undefined)
          throw new ApiError("ERR_NOT_FOUND", "topics are disabled on this agent");
        return { node: node.name, ...(view as Omit<OverlayJson, "node">) };
      },
    }),
  ];
}

/** A topic that is open has its options already. A stream has new messages only. */
function optionsFor(node: TopicNode, name: string): TopicOptions<Uint8Array> {
  return isTopicOpen(node, name) ? {} : { encoding: bytesEncoding, history: false };
}

function messageJson(
  item: TopicMessage<Uint8Array> | { type: "missed"; count: number },
): TopicMessageJson {
  if (item.type === "missed") return { type: item.type, count: item.count };
  const { type, topic, origin, number, hops, value } = item;
  const payload = Buffer.from(value).toString("base64");
  return { type, at: new Date().toISOString(), topic, origin, number, hops, payload };
}
