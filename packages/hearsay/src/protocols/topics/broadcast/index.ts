/**
 * Broadcast: each node receives what any node publishes. Each protocol's header states its
 * guarantee.
 * @module
 */
export { Flood } from "./flood/flood.ts";
export type { FloodOptions } from "./flood/flood.ts";
export { MAX_PAYLOAD_BYTES, MAX_TOPIC_BYTES, storedSizeOf } from "./publication.ts";
export type {
  Delivered,
  FetchedPublication,
  Publication,
  PublicationId,
  PublishCommand,
} from "./publication.ts";
export { GOSSIP_PLUMTREE, PLUMTREE_DEFAULTS, resolvePlumtreeConfig } from "./plumtree/config.ts";
export type { PlumtreeConfig } from "./plumtree/config.ts";
export { Plumtree } from "./plumtree/plumtree.ts";
export type { HeldPublication } from "./plumtree/payloads.ts";
export type { PlumtreeOptions } from "./plumtree/plumtree.ts";
export { PlumtreeRelay } from "./plumtree-of-0.3.ts";
export { GOSSIP_RUMOR, resolveRumorConfig, RUMOR_DEFAULTS } from "./rumor/config.ts";
export type { RumorConfig, RumorExpiry } from "./rumor/config.ts";
export { RumorMongering } from "./rumor/rumor-mongering.ts";
export type { RumorOptions } from "./rumor/rumor-mongering.ts";
export { RUMOR_CHANNEL } from "./rumor/wire.ts";
export type { RumorMessage } from "./rumor/wire.ts";
export type { Broadcaster } from "./broadcaster.ts";
export { MAIL_DEFAULTS, resolveMailConfig } from "./mail/config.ts";
export type { MailConfig } from "./mail/config.ts";
export { DirectMail, MAIL_CHANNEL } from "./mail/direct-mail.ts";
export type { MailOptions } from "./mail/direct-mail.ts";
export { Ordered } from "./order/ordered.ts";
export { resolveOrderOptions } from "./order/config.ts";
export type { OrderOptions } from "./order/config.ts";
export type { OrderCommand, Skipped } from "./order/ordered.ts";
export { RecentLog } from "./repair/recent-log.ts";
export type { LogDigest, RecentLogLimits, Reconcilable } from "./repair/recent-log.ts";
export { Repaired } from "./repair/repaired.ts";
export { resolveRepairConfig } from "./repair/config.ts";
export type { RepairConfig, RepairOptions } from "./repair/config.ts";
export { LargeRumors } from "./rumor/large-rumors.ts";
export type { LargeRumorsOptions } from "./rumor/large-rumors.ts";
export { ReliableBroadcast } from "./reliable/reliable-broadcast.ts";
export type { ReliableBroadcastOptions, ReliableCommand } from "./reliable/reliable-broadcast.ts";
export type { MessagesMissed } from "./reliable/losses.ts";
export type { InquiryWanted } from "./reliable/peers-of-0.5.ts";
export { RUN_EPOCH } from "./reliable/publisher-record.ts";
export { Addressed, ADDRESSEE_BYTES } from "./addressed.ts";
export { NamedSenders } from "./named-senders.ts";
export type { NamedSendersOptions } from "./named-senders.ts";
export { maxLinkedPayload } from "./refusal.ts";
export type { PublishRefused } from "./refusal.ts";
export { nameOfOrigin, originOfRun } from "./run-origin.ts";
