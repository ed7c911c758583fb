/**
 * Type guards for answers about topics and of the links that carry them.
 * @module
 */
import type * as z from "zod";
import type {
  OverlayJson,
  publishedSchema,
  TopicMessageJson,
  topicsSchema,
} from "../http/topic-routes.ts";
import { boolean, instant, list, number, object, oneOf, tagged, text } from "./type-guards.ts";

const topic = object({
  name: text,
  open: boolean,
  published: number,
  delivered: number,
  subscribers: number,
  missed: number,
});

export const isTopics = object<z.output<typeof topicsSchema>>({ topics: list(topic) });

export const isPublished = object<z.output<typeof publishedSchema>>({ topic: text, bytes: number });

export const isOverlay = object<OverlayJson>({
  node: text,
  overlay: text,
  neighbours: list(object({ name: text, address: text, push: oneOf("eager", "lazy") })),
  passive: list(object({ name: text, address: text })),
});

export const isTopicMessage = tagged<TopicMessageJson>({
  open: object({ topic: text }),
  message: object({
    at: instant,
    topic: text,
    origin: text,
    number,
    hops: number,
    payload: text,
  }),
  missed: object({ count: number }),
});
