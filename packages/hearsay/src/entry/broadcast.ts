/**
 * `hearsay/broadcast`: protocols that deliver a message to all nodes (Plumtree, rumor mongering,
 * direct mail and flooding), and layers that add repair and ordering.
 * @module
 */

export {
  branchesOf,
  Coordinated,
  SpanningTree,
} from "../../../simulator/src/research/broadcast/index.ts";
export type {
  CoordinatedOptions,
  SpanningTreeOptions,
  TreeConfig,
} from "../../../simulator/src/research/broadcast/index.ts";
export { NamedSenders, nameOfOrigin, originOfRun } from "../gossip/broadcast/index.ts";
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
export { DirectMail } from "../gossip/direct-mail/index.ts";
export type { MailConfig, MailOptions } from "../gossip/direct-mail/index.ts";
export { Flood } from "../gossip/flood/index.ts";
export type { FloodOptions } from "../gossip/flood/index.ts";
export { Ordered } from "../gossip/ordering/index.ts";
export type { OrderCommand, OrderOptions } from "../gossip/ordering/index.ts";
export { Plumtree } from "../gossip/plumtree/index.ts";
export type { PlumtreeConfig, PlumtreeOptions } from "../gossip/plumtree/index.ts";
export { Repaired } from "../gossip/repair/index.ts";
export type { RepairOptions } from "../gossip/repair/index.ts";
export { LargeRumors, RumorMongering } from "../gossip/rumor-mongering/index.ts";
export type {
  LargeRumorsOptions,
  RumorConfig,
  RumorExpiry,
  RumorOptions,
} from "../gossip/rumor-mongering/index.ts";
