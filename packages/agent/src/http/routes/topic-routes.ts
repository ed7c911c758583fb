/**
 * Topics over HTTP: clients publish bytes, receive messages as server-sent events, and can inspect
 * the overlay.
 *
 *     GET  /v1/topics                    open and known topics
 *     POST /v1/topics/:topic             publishes the body unchanged
 *     GET  /v1/topics/:topic/messages    the published messages, as server-sent events
 *     GET  /v1/overlay                   eager and lazy links, and passive peers
 *
 * @module
 */
import { bytesEncoding } from "hearsay";
import type { HearsayNode, TopicMessage, TopicOptions } from "hearsay";
import {
  overlaySchema,
  publishedSchema,
  topicMessageSchema,
  topicsSchema,
} from "../../answers/topics.ts";
import type { OverlayJson, TopicMessageJson } from "../../answers/topics.ts";
import { ApiError } from "../server/errors.ts";
import { EventStream, frame } from "../server/event-stream.ts";
import { FollowedTopics, isTopicOpen } from "./followed-topics.ts";
import { mapped } from "../server/mapped.ts";
import { bytesRoute, eventsRoute, readingRoute } from "../server/route.ts";
import type { Route } from "../server/route.ts";
import type { StreamSlots } from "../server/stream-slots.ts";

/** The part of a node that the topic routes use. */
export type TopicNode = Pick<HearsayNode, "topic" | "topics" | "overlay">;

/**
 * The maximum size of one publication over HTTP, in bytes: the capacity of a link frame, less space
 * for names. A larger body is refused with `ERR_BODY_TOO_LARGE`.
 */
export const MAX_PUBLICATION_BYTES = 1_048_064;
/**
 * The number of messages buffered for a slow reader of one stream. The value matches `EVENT_RING`.
 * Publishers do not wait for a stream, however slow its client is.
 */
const MESSAGE_BUFFER = 1024;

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

/**
 * A topic that is already open keeps its options. A new topic has no history, because a stream
 * delivers only new messages.
 */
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
