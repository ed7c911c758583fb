/**
 * The code that broadcast protocols share. With broadcast, every node receives what any node
 * publishes. The protocols are in the sibling folders, and each main file states its guarantee:
 *
 *     ../direct-mail/          the publisher sends to every member
 *     ../flood/                every node forwards to all its neighbours in an overlay
 *     ../plumtree/             payloads follow a spanning tree, and announcements repair the tree
 *     ../rumor-mongering/      nodes spread a publication to random peers until they lose interest
 *
 * These folders wrap such a protocol:
 *
 *     ../repair/               fetches missed publications by anti-entropy
 *     ../reliable-broadcast/   delivers each publication once, or reports its loss
 *     ../ordering/             delivers each publisher's messages in FIFO order
 *
 * Start with `publication.ts` for the shared types, and `broadcaster.ts` for the interface.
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
