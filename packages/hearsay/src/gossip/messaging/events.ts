/**
 * Commands and events of user messages.
 * @module
 */
import type { Address, ErrorCode, Instant } from "../../core/kernel/index.ts";

export type MessagingCommand =
  /**
   * Sends a message to one member. The result is a `SendOutcome` event with the same `id`. Do not
   * modify `payload` afterwards.
   */
  | {
      readonly type: "send";
      readonly id: number;
      readonly to: string;
      readonly payload: Uint8Array;
      readonly reliable: boolean;
    }
  /** Broadcasts a message to all members. The payload must not exceed `maxBroadcastBytes`. */
  | { readonly type: "broadcast"; readonly payload: Uint8Array };

/** An event of `Messaging`. */
export type MessagingEvent = MessageEvent | SendOutcome;

/** A message that another member has sent or broadcast. */
export interface MessageEvent {
  readonly type: "message";
  /** The name of the sender, which is not verified. */
  readonly from: string;
  readonly address: Address;
  readonly payload: Uint8Array;
  readonly carrier: "datagram" | "stream" | "broadcast";
  readonly at: Instant;
}

/** The outcome of a `send`. */
export type SendOutcome =
  | { readonly type: "sent"; readonly id: number }
  | {
      readonly type: "sendFailed";
      readonly id: number;
      readonly code: ErrorCode;
      readonly message: string;
    };
