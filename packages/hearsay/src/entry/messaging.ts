/**
 * `hearsay/messaging`: direct messages between members, and broadcasts to all members.
 * @module
 */

/** @tier stable */
export type { MessageEvent } from "../gossip/messaging/index.ts";

/** @tier building-block */
export { Messaging, resolveMessagingConfig } from "../gossip/messaging/index.ts";
export type {
  MessagingCommand,
  MessagingConfig,
  MessagingEvent,
  MessagingOptions,
  SendOutcome,
} from "../gossip/messaging/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  BROADCAST,
  /** @deprecated Internal. */
  DIRECT,
  /** @deprecated Internal. */
  MESSAGING_CHANNEL,
  /** @deprecated Internal. */
  MESSAGING_MESSAGES,
} from "../gossip/messaging/index.ts";
export type {
  /** @deprecated Internal. */
  Broadcast,
  /** @deprecated Internal. */
  Direct,
  /** @deprecated Internal. */
  MessagingMessage,
} from "../gossip/messaging/index.ts";
