/**
 * `hearsay/messaging`: direct messages between members, and broadcasts to all members.
 * @module
 */

export { Messaging } from "../gossip/messaging/index.ts";
export type {
  MessagingCommand,
  MessagingConfig,
  MessagingOptions,
} from "../gossip/messaging/index.ts";
