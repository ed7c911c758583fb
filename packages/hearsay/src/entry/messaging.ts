/**
 * `hearsay/messaging`: messages from one member to another and to all.
 * @module
 */

/** @tier stable */
export type { MessageEvent } from "../messaging/index.ts";

/** @tier building-block */
export { Messaging, resolveMessagingConfig } from "../messaging/index.ts";
export type {
  MessagingCommand,
  MessagingConfig,
  MessagingEvent,
  MessagingOptions,
  SendOutcome,
} from "../messaging/index.ts";

/** @tier internal */
export { BROADCAST, DIRECT, MESSAGING_CHANNEL, MESSAGING_MESSAGES } from "../messaging/index.ts";
export type { Broadcast, Direct, MessagingMessage } from "../messaging/index.ts";
