/**
 * `hearsay/messaging`: messages from one member to another and to all.
 * @module
 */

/** @tier stable */
export type { MessageEvent } from "../protocols/messages/messaging/index.ts";

/** @tier building-block */
export { Messaging, resolveMessagingConfig } from "../protocols/messages/messaging/index.ts";
export type {
  MessagingCommand,
  MessagingConfig,
  MessagingEvent,
  MessagingOptions,
  SendOutcome,
} from "../protocols/messages/messaging/index.ts";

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
} from "../protocols/messages/messaging/index.ts";
export type {
  /** @deprecated Internal. */
  Broadcast,
  /** @deprecated Internal. */
  Direct,
  /** @deprecated Internal. */
  MessagingMessage,
} from "../protocols/messages/messaging/index.ts";
