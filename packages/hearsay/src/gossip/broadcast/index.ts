/**
 * Broadcast: each node receives what any node publishes. Each protocol's header states its
 * guarantee.
 * @module
 */
export { MAX_PAYLOAD_BYTES, MAX_TOPIC_BYTES, storedSizeOf } from "./publication.ts";
export type {
  Delivered,
  FetchedPublication,
  Publication,
  PublicationId,
  PublishCommand,
} from "./publication.ts";
export type { Broadcaster } from "./broadcaster.ts";
export { Addressed, ADDRESSEE_BYTES } from "./addressed.ts";
export { NamedSenders } from "./named-senders.ts";
export type { NamedSendersOptions } from "./named-senders.ts";
export { maxLinkedPayload } from "./refusal.ts";
export type { PublishRefused } from "./refusal.ts";
export { nameOfOrigin, originOfRun } from "./run-origin.ts";
