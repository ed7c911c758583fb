/**
 * `hearsay/broadcast`: protocols that deliver a message to all nodes (Plumtree, rumor mongering,
 * direct mail and flooding), and layers that add repair and ordering.
 * @module
 */

/** @tier stable */
export type { Skipped } from "../gossip/ordering/index.ts";

/** @tier building-block */
export { DirectMail, MAIL_DEFAULTS, resolveMailConfig } from "../gossip/direct-mail/index.ts";
/** @tier building-block */
export { Flood } from "../gossip/flood/index.ts";
/** @tier building-block */
export {
  LargeRumors,
  resolveRumorConfig,
  RUMOR_DEFAULTS,
  RumorMongering,
} from "../gossip/rumor-mongering/index.ts";
/** @tier building-block */
export { NamedSenders, nameOfOrigin, originOfRun } from "../gossip/broadcast/index.ts";
/** @tier building-block */
export { Ordered } from "../gossip/ordering/index.ts";
/** @tier building-block */
export { Plumtree, PLUMTREE_DEFAULTS, resolvePlumtreeConfig } from "../gossip/plumtree/index.ts";
/** @tier building-block */
export { RecentLog, Repaired } from "../gossip/repair/index.ts";
export {
  branchesOf,
  Coordinated,
  resolveTreeConfig,
  SpanningTree,
  TREE_DEFAULTS,
} from "../../../simulator/src/research/broadcast/index.ts";
export type {
  Broadcaster,
  Delivered,
  FetchedPublication,
  NamedSendersOptions,
  Publication,
  PublicationId,
  PublishCommand,
  PublishRefused,
} from "../gossip/broadcast/index.ts";
export type { FloodOptions } from "../gossip/flood/index.ts";
export type {
  LargeRumorsOptions,
  RumorConfig,
  RumorExpiry,
  RumorOptions,
} from "../gossip/rumor-mongering/index.ts";
export type { MailConfig, MailOptions } from "../gossip/direct-mail/index.ts";
export type { OrderCommand, OrderOptions } from "../gossip/ordering/index.ts";
export type { PlumtreeConfig, PlumtreeOptions } from "../gossip/plumtree/index.ts";
export type { RecentLogLimits, Reconcilable, RepairOptions } from "../gossip/repair/index.ts";
export type {
  CoordinatedOptions,
  SpanningTreeOptions,
  TreeConfig,
} from "../../../simulator/src/research/broadcast/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  MAIL_CHANNEL,
} from "../gossip/direct-mail/index.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  MAX_PAYLOAD_BYTES,
  /** @deprecated Internal. */
  MAX_TOPIC_BYTES,
} from "../gossip/broadcast/index.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  resolveOrderOptions,
} from "../gossip/ordering/index.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  resolveRepairConfig,
} from "../gossip/repair/index.ts";
/** @tier internal */
export {
  /** @deprecated Internal. */
  RUMOR_CHANNEL,
} from "../gossip/rumor-mongering/index.ts";
export type {
  /** @deprecated Internal. */
  HeldPublication,
} from "../gossip/plumtree/index.ts";
export type {
  /** @deprecated Internal. */
  LogDigest,
} from "../gossip/repair/index.ts";
export type {
  /** @deprecated Internal. */
  RumorMessage,
} from "../gossip/rumor-mongering/index.ts";
