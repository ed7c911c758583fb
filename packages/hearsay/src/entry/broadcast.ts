/**
 * `hearsay/broadcast`: protocols that deliver a message to all nodes: Plumtree, rumors, mail, flood, repair, order.
 * @module
 */

/** @tier stable */
export type { Skipped } from "../protocols/topics/broadcast/index.ts";

/** @tier building-block */
export {
  DirectMail,
  Flood,
  LargeRumors,
  MAIL_DEFAULTS,
  NamedSenders,
  nameOfOrigin,
  Ordered,
  originOfRun,
  Plumtree,
  PLUMTREE_DEFAULTS,
  RecentLog,
  Repaired,
  resolveMailConfig,
  resolvePlumtreeConfig,
  resolveRumorConfig,
  RUMOR_DEFAULTS,
  RumorMongering,
} from "../protocols/topics/broadcast/index.ts";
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
  FloodOptions,
  LargeRumorsOptions,
  MailConfig,
  MailOptions,
  NamedSendersOptions,
  OrderCommand,
  OrderOptions,
  PlumtreeConfig,
  PlumtreeOptions,
  Publication,
  PublicationId,
  PublishCommand,
  PublishRefused,
  RecentLogLimits,
  Reconcilable,
  RepairOptions,
  RumorConfig,
  RumorExpiry,
  RumorOptions,
} from "../protocols/topics/broadcast/index.ts";
export type {
  CoordinatedOptions,
  SpanningTreeOptions,
  TreeConfig,
} from "../../../simulator/src/research/broadcast/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  MAIL_CHANNEL,
  /** @deprecated Internal. */
  MAX_PAYLOAD_BYTES,
  /** @deprecated Internal. */
  MAX_TOPIC_BYTES,
  /** @deprecated Internal. */
  resolveOrderOptions,
  /** @deprecated Internal. */
  resolveRepairConfig,
  /** @deprecated Internal. */
  RUMOR_CHANNEL,
} from "../protocols/topics/broadcast/index.ts";
export type {
  /** @deprecated Internal. */
  HeldPublication,
  /** @deprecated Internal. */
  LogDigest,
  /** @deprecated Internal. */
  RumorMessage,
} from "../protocols/topics/broadcast/index.ts";
